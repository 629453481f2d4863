#include "real/edges/http/grpc_framing.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>
#include <google/protobuf/io/gzip_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>

#include <boost/endian/conversion.hpp>
#include <charconv>
#include <utility>

namespace pawl::real::http {
namespace {

constexpr std::string_view kGrpcContentType = "application/grpc";
/// A compression flag and a big-endian length.
constexpr std::size_t kPrefixBytes = 5;

std::unexpected<GrpcStatus> grpc_error(GrpcCode code, std::string message) {
  return std::unexpected(GrpcStatus{code, std::move(message)});
}

std::unexpected<GrpcStatus> message_too_large(std::size_t size, std::size_t bytes_max) {
  return grpc_error(GrpcCode::ResourceExhausted,
                    fmt::format("grpc: received message larger than max ({} vs. {})", size, bytes_max));
}

std::string percent_encoded(std::string_view text) {
  std::string encoded;
  for (const char letter : text) {
    if (letter >= ' ' && letter <= '~' && letter != '%')
      encoded += letter;
    else
      encoded += fmt::format("%{:02X}", static_cast<unsigned char>(letter));
  }
  // A header value must not end with a space.
  if (encoded.ends_with(' ')) encoded.replace(encoded.size() - 1, 1, "%20");
  return encoded;
}

std::expected<std::string, GrpcStatus> decompress(std::string_view bytes, std::string_view encoding,
                                                  std::size_t bytes_max) {
  if (encoding != "gzip" && encoding != "deflate")
    return grpc_error(GrpcCode::Unimplemented, "grpc: the only supported compressions are gzip and deflate");
  google::protobuf::io::ArrayInputStream source(bytes.data(), static_cast<int>(bytes.size()));
  google::protobuf::io::GzipInputStream stream(&source);
  std::string plain;
  const void* data = nullptr;
  for (int size = 0; stream.Next(&data, &size);) {
    plain.append(static_cast<const char*>(data), static_cast<std::size_t>(size));
    if (plain.size() > bytes_max) return message_too_large(plain.size(), bytes_max);
  }
  // Anything else means that the data is damaged or cut short.
  if (stream.ZlibErrorCode() != Z_STREAM_END)
    return grpc_error(GrpcCode::Internal, "grpc: invalid compressed message");
  return plain;
}

void begin_grpc(Exchange& exchange) {
  if (exchange.has_response()) return;
  exchange.begin({.content_type = kGrpcContentType,
                  .headers = {{"grpc-accept-encoding", "identity,deflate,gzip"}},
                  .security_policy = {}});
}

}  // namespace

/// A page of another origin needs a preflight request for this content type, which every port refuses. So a
/// call with an Origin header comes from a gRPC-Web proxy, which has checked it.
bool is_grpc(const HttpRequest& request) {
  return request.version == HttpRequest::Version::Http2 && request.method == "POST" &&
         request.header("content-type").value_or("").starts_with(kGrpcContentType);
}

std::optional<Duration> parse_grpc_timeout(std::string_view text) {
  constexpr std::string_view kUnits = "numSMH";
  constexpr Duration kLengths[] = {nanoseconds(1), microseconds(1), milliseconds(1),
                                   seconds(1),     seconds(60),     seconds(3600)};
  constexpr Duration kLongest = seconds(86'400) * 3650;
  const std::size_t unit = text.empty() ? std::string_view::npos : kUnits.find(text.back());
  if (unit == std::string_view::npos) return std::nullopt;
  std::int64_t count = 0;
  const auto [end, error] = std::from_chars(text.data(), &text.back(), count);
  if (error != std::errc{} || end != &text.back() || count < 0 || count > kLongest.ns / kLengths[unit].ns)
    return std::nullopt;
  return kLengths[unit] * count;
}

std::expected<std::optional<GrpcFrame>, GrpcStatus> peek_grpc_message(const Exchange& exchange,
                                                                      std::size_t bytes_max) {
  const std::string_view input = exchange.input.view();
  if (input.size() < kPrefixBytes) return std::nullopt;
  const auto* prefix = reinterpret_cast<const std::uint8_t*>(input.data());
  if (prefix[0] > 1) return grpc_error(GrpcCode::Internal, "grpc: invalid compression flag");
  const std::size_t size = boost::endian::load_big_u32(prefix + 1);
  if (size > bytes_max) return message_too_large(size, bytes_max);
  return GrpcFrame{prefix[0] == 1, size, input.size() >= kPrefixBytes + size};
}

std::expected<bool, GrpcStatus> read_grpc_message(Exchange& exchange, const GrpcFrame& frame,
                                                  std::size_t bytes_max, google::protobuf::Message& message) {
  const std::string_view bytes = exchange.input.view().substr(kPrefixBytes, frame.size);
  bool is_valid = false;
  if (frame.is_compressed) {
    const auto plain = decompress(bytes, exchange.request.header("grpc-encoding").value_or(""), bytes_max);
    if (!plain) return std::unexpected(plain.error());
    is_valid = message.ParseFromString(*plain);
  } else {
    is_valid = message.ParseFromArray(bytes.data(), static_cast<int>(bytes.size()));
  }
  exchange.input.consume(kPrefixBytes + frame.size);
  return is_valid;
}

namespace {

void send_frame(Exchange& exchange, std::size_t size, const auto& fill) {
  if (!exchange.is_open()) return;
  if (size > INT32_MAX)
    return finish_grpc(exchange, {GrpcCode::ResourceExhausted, "pawl: the response is too large"});
  std::string frame(kPrefixBytes + size, '\0');
  auto* bytes = reinterpret_cast<std::uint8_t*>(frame.data());
  boost::endian::store_big_u32(bytes + 1, static_cast<std::uint32_t>(size));
  fill(bytes + kPrefixBytes);
  begin_grpc(exchange);
  exchange.write(std::move(frame));
}

}  // namespace

void send_grpc_message(Exchange& exchange, const google::protobuf::Message& message) {
  send_frame(exchange, message.ByteSizeLong(),
             [&](std::uint8_t* bytes) { message.SerializeWithCachedSizesToArray(bytes); });
}

void send_grpc_bytes(Exchange& exchange, std::string_view encoded) {
  send_frame(exchange, encoded.size(), [&](std::uint8_t* bytes) { std::ranges::copy(encoded, bytes); });
}

bool fits_in_trailers(const GrpcStatus& status) {
  // The names, the other fields and HPACK's 32 bytes for each field take 319 more.
  constexpr std::size_t kEncodedBytesMax = 2700;
  return percent_encoded(status.message).size() + (status.details.size() + 2) / 3 * 4 <= kEncodedBytesMax;
}

std::string shortened(std::string text, std::size_t bytes) {
  if (text.size() <= bytes) return text;
  while (bytes > 0 && (static_cast<unsigned char>(text[bytes]) & 0xC0U) == 0x80) --bytes;
  return text.replace(bytes, std::string::npos, "...");
}

Fields grpc_trailers(GrpcStatus status) {
  while (!fits_in_trailers(status)) {
    // Details repeat the message, and must not differ from it.
    if (!std::exchange(status.details, {}).empty()) continue;
    status.message = shortened(status.message, status.message.size() / 2);
  }
  Fields trailers{{"grpc-status", std::to_string(static_cast<int>(status.code))}};
  if (!status.message.empty()) trailers.emplace_back("grpc-message", percent_encoded(status.message));
  if (!status.details.empty()) {
    std::string text = absl::Base64Escape(status.details);
    text.erase(text.find_last_not_of('=') + 1);
    trailers.emplace_back("grpc-status-details-bin", std::move(text));
  }
  return trailers;
}

void finish_grpc(Exchange& exchange, const GrpcStatus& status) {
  if (!exchange.is_open()) return;
  begin_grpc(exchange);
  exchange.finish(grpc_trailers(status));
}

}  // namespace pawl::real::http
