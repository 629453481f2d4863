#include "real/edges/etcd/port/grpc_call.h"

#include <fmt/format.h>

#include <boost/endian/conversion.hpp>

namespace pawl::real::etcd {
namespace {

/// A compression flag and a big-endian length.
constexpr std::size_t kPrefixBytes = 5;
constexpr std::size_t kMessageBytesMax = 2U << 20U;

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char letter : text) {
    const bool is_plain = letter >= ' ' && letter <= '~' && letter != '%';
    encoded += is_plain ? std::string(1, letter) : fmt::format("%{:02X}", static_cast<unsigned char>(letter));
  }
  return encoded;
}

class GrpcCall final : public ExchangeCall {
 public:
  using ExchangeCall::ExchangeCall;

  void send(const Message& response) override {
    const std::size_t size = response.ByteSizeLong();
    if (size > INT32_MAX) return finish(kResponseTooLarge);
    std::string frame(kPrefixBytes + size, '\0');
    auto* bytes = reinterpret_cast<std::uint8_t*>(frame.data());
    boost::endian::store_big_u32(bytes + 1, static_cast<std::uint32_t>(size));
    response.SerializeWithCachedSizesToArray(bytes + kPrefixBytes);
    exchange_->write(std::move(frame));
  }

  void finish(const Status& status) override {
    if (!is_open()) return;
    exchange_->trailers.emplace_back("grpc-status", std::to_string(static_cast<int>(status.code)));
    if (!status.ok()) exchange_->trailers.emplace_back("grpc-message", percent_encoded(status.message));
    exchange_->finish();
  }

 private:
  std::expected<bool, Status> parse(Message& request) override {
    const std::string_view input = exchange_->input.view();
    if (input.size() < kPrefixBytes) return false;
    const auto* bytes = reinterpret_cast<const std::uint8_t*>(input.data());
    if (bytes[0] != 0)
      return std::unexpected(Status{Code::Unimplemented, "grpc: compression is not supported"});
    const std::size_t size = boost::endian::load_big_u32(bytes + 1);
    if (size > kMessageBytesMax)
      return std::unexpected(
          Status{Code::ResourceExhausted,
                 fmt::format("grpc: received message larger than max ({} vs. {})", size, kMessageBytesMax)});
    if (size > request_bytes_max_) return std::unexpected(kRequestTooLarge);
    if (input.size() < kPrefixBytes + size) return false;
    if (!request.ParseFromArray(bytes + kPrefixBytes, static_cast<int>(size)))
      return std::unexpected(Status{Code::Internal, "grpc: error unmarshalling request"});
    exchange_->input.consume(kPrefixBytes + size);
    return true;
  }
};

}  // namespace

void serve_grpc(PortState& port, const std::shared_ptr<Exchange>& exchange) {
  exchange->content_type = kGrpcContentType;
  const Method* method = find_grpc_method(exchange->request.path);
  auto call = std::make_unique<GrpcCall>(port, exchange, method != nullptr && method->is_stream());
  if (method == nullptr) return call->finish(unimplemented(exchange->request.path));
  port.service->serve(*method, std::move(call));
}

}  // namespace pawl::real::etcd
