#include "real/edges/etcd/port/grpc_call.h"

#include <algorithm>

#include "real/edges/http/grpc_framing.h"

namespace pawl::real::etcd {
namespace {

constexpr std::size_t kMessageBytesMax = 2U << 20U;

class GrpcCall final : public ExchangeCall {
 public:
  using ExchangeCall::ExchangeCall;

  void send(const Message& response) override { http::send_grpc_message(*exchange_, response); }
  void send_events(const api::StreamReply& response) override {
    http::send_grpc_bytes(*exchange_, response.encoded());
  }
  void finish(const Status& status) override { http::finish_grpc(*exchange_, status); }

 private:
  std::expected<bool, Status> parse(Message& request) override {
    const auto frame = http::peek_grpc_message(*exchange_, kMessageBytesMax);
    if (!frame) return std::unexpected(frame.error());
    if (*frame && (*frame)->size > request_bytes_max_) return std::unexpected(kRequestTooLarge);
    if (!*frame || !(*frame)->is_complete) return false;
    auto is_valid =
        http::read_grpc_message(*exchange_, **frame, std::min(kMessageBytesMax, request_bytes_max_), request);
    if (is_valid && !*is_valid)
      return std::unexpected(Status{Code::Internal, "grpc: error unmarshalling request"});
    return is_valid;
  }
};

}  // namespace

void serve_grpc(Service& service, std::shared_ptr<http::Exchange> exchange) {
  const Method* method = find_grpc_method(exchange->request.path);
  if (method == nullptr) return http::finish_grpc(*exchange, unimplemented(exchange->request.path));
  service.serve(*method, std::make_unique<GrpcCall>(std::move(exchange), method->is_stream()));
}

}  // namespace pawl::real::etcd
