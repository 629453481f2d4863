#pragma once
// gRPC on an HTTP/2 exchange: length-prefixed messages, compression, deadlines and status trailers.

#include <google/protobuf/message.h>

#include <expected>

#include "real/edges/http/exchange.h"
#include "real/edges/http/grpc_status.h"

namespace pawl::real::http {

bool is_grpc(const HttpRequest& request);
/// From the value of `grpc-timeout`. None if it is malformed, or longer than ten years.
std::optional<Duration> parse_grpc_timeout(std::string_view text);

struct GrpcFrame {
  bool is_compressed = false;
  /// Of the message, as its prefix says.
  std::size_t size = 0;
  bool is_complete = false;
};

/// The next message in the exchange's input. None until its prefix has arrived.
std::expected<std::optional<GrpcFrame>, GrpcStatus> peek_grpc_message(const Exchange& exchange,
                                                                      std::size_t bytes_max);
/// Consumes a complete frame. False if it does not hold a valid message of that type.
std::expected<bool, GrpcStatus> read_grpc_message(Exchange& exchange, const GrpcFrame& frame,
                                                  std::size_t bytes_max, google::protobuf::Message& message);

/// Whether the headers and trailers of a call with this status stay under 3 KiB. nginx takes a server that
/// sends more than 4 KiB for broken, and gRPC's clients drop the status above 8 KiB.
bool fits_in_trailers(const GrpcStatus& status);
/// The text itself, or its first `bytes` at most and an ellipsis. It splits no UTF-8 character.
std::string shortened(std::string text, std::size_t bytes);
/// A status that does not fit loses its details, and the end of its message.
Fields grpc_trailers(GrpcStatus status);

/// These three do nothing unless the exchange is open.
void send_grpc_message(Exchange& exchange, const google::protobuf::Message& message);
void send_grpc_bytes(Exchange& exchange, std::string_view encoded);
void finish_grpc(Exchange& exchange, const GrpcStatus& status);

}  // namespace pawl::real::http
