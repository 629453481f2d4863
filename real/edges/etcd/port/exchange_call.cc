#include "real/edges/etcd/port/exchange_call.h"

#include "real/edges/http/json_scanner.h"

namespace pawl::real::etcd {

ExchangeCall::ExchangeCall(std::shared_ptr<http::Exchange> exchange, bool is_stream)
    : exchange_(std::move(exchange)), is_stream_(is_stream), parsed_(exchange_->port.buffers.requests) {
  const http::HttpRequest& request = exchange_->request;
  for (const std::string_view name : {"authorization", "grpc-metadata-token", "token"})
    if (const auto value = request.header(name)) metadata_.token = *value;
  metadata_.certificate_name = exchange_->identity.common_name;
  metadata_.client_address = exchange_->identity.address;
  metadata_.requires_leader =
      request.header("hasleader") == "true" || request.header("grpc-metadata-hasleader") == "true";
  exchange_->is_canceled_by_end_of_input = true;
}

void ExchangeCall::refuse_large_requests() { request_bytes_max_ = http::kAnonymousRequestBytesMax; }

bool ExchangeCall::begin_watch() {
  const std::string refusal = exchange_->begin_watch();
  // After this code, etcd's client tries its next endpoint.
  if (!refusal.empty()) finish({Code::Unavailable, "pawl: " + refusal});
  return refusal.empty();
}

Call::Input ExchangeCall::try_read(Message& request) {
  if (exchange_->has_overflowed()) finish(kTooManyRequests);
  if (!is_open()) return Input::End;
  const std::size_t available = exchange_->input.view().size();
  const auto is_complete = parse(request);
  const std::size_t left = exchange_->input.view().size();
  if (!is_complete) {
    finish(is_complete.error());
    return Input::End;
  }
  if (*is_complete) {
    exchange_->pause_input();
    parsed_.set(available - left);
    return Input::Ready;
  }
  if (exchange_->has_input_ended()) {
    if (left > 0) finish({Code::InvalidArgument, "unexpected EOF"});
    return Input::End;
  }
  exchange_->await_input(left > 0 || !is_stream_);
  return Input::Pending;
}

}  // namespace pawl::real::etcd
