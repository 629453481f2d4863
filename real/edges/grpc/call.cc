#include "real/edges/grpc/call.h"

#include <absl/strings/escaping.h>

#include "real/edges/grpc/status.h"
#include "real/edges/http/api_calls.h"
#include "real/edges/http/json_scanner.h"

namespace pawl::real::api {

http::GrpcStatus shutting_down() {
  return status_of({ErrorCode::ShuttingDown, "this node is shutting down; try another node"});
}

GrpcCall::GrpcCall(std::shared_ptr<http::Exchange> served, Gateway& node, std::size_t message_bytes_max)
    : exchange(std::move(served)),
      gateway(node),
      context(http::call_context(*exchange)),
      message_bytes_max_(message_bytes_max),
      memory_(exchange->port.buffers.requests) {
  const http::HttpRequest& request = exchange->request;
  context.deadline = exchange->deadline;
  const auto relayed = exchange->identity.is_node ? request.header(kRelayedCertificateHeader) : std::nullopt;
  if (relayed && !absl::Base64Unescape(std::string(*relayed), &context.certificate_name))
    context.certificate_name.clear();
}

bool GrpcCall::can_read() {
  memory_.release();
  const auto frame = http::peek_grpc_message(*exchange, message_bytes_max_);
  if (!frame || (*frame && (*frame)->is_complete) || exchange->has_input_ended() ||
      exchange->has_overflowed() || exchange->port.is_retired)
    return true;
  exchange->await_input(!exchange->input.view().empty());
  return false;
}

Task<bool> GrpcCall::read(Message& request) {
  while (is_open() && !can_read()) co_await exchange->changed.wait();
  exchange->pause_input();
  const auto frame = http::peek_grpc_message(*exchange, message_bytes_max_);
  if (!frame) {
    failure = frame.error();
  } else if (exchange->port.is_retired) {
    failure = shutting_down();
  } else if (exchange->has_overflowed()) {
    failure = status_of({ErrorCode::Overloaded, http::buffers_full().reason});
  } else if (*frame && (*frame)->is_complete) {
    co_return co_await take(**frame, request);
  } else if (!exchange->input.view().empty()) {
    failure = {http::GrpcCode::Internal, "grpc: the last message is incomplete"};
  }
  co_return false;
}

Task<bool> GrpcCall::take(http::GrpcFrame frame, Message& request) {
  auth::Denial denial;
  if (frame.is_compressed || frame.size > http::kAnonymousRequestBytesMax)
    denial = co_await http::require_login(*exchange, gateway, context);
  // Until the node knows its users, each call gets this error. It must not end an Exchange stream.
  if (denial && denial->code == ErrorCode::NotLeader) denial.reset();
  if (exchange->has_overflowed()) failure = status_of({ErrorCode::Overloaded, http::buffers_full().reason});
  // The status and the standard services need no login, but their requests are small.
  if (denial && frame.size > http::kAnonymousRequestBytesMax) failure = status_of(*denial);
  if (!failure.ok() || !is_open()) co_return false;
  const auto is_valid = http::read_grpc_message(
      *exchange, frame, denial ? http::kAnonymousRequestBytesMax : message_bytes_max_, request);
  memory_.set(frame.is_compressed && is_valid ? request.ByteSizeLong() : frame.size);
  if (!is_valid) failure = denial ? status_of(*denial) : is_valid.error();
  if (is_valid && !*is_valid)
    failure = status_of(
        {ErrorCode::InvalidArgument, "the request is not a valid " + std::string(request.GetTypeName())});
  co_return failure.ok();
}

Task<bool> GrpcCall::read_only_request(Message& request) {
  const bool has_request = co_await read(request);
  if (!has_request)
    finish(failure.ok() ? http::GrpcStatus{http::GrpcCode::Unimplemented, "grpc: the call has no request"}
                        : failure);
  co_return has_request;
}

void GrpcCall::respond(const Response& response) const {
  if (response) send(**response);
  finish(response ? http::GrpcStatus{} : status_of(response.error().error, response.error().leader));
}

}  // namespace pawl::real::api
