#include "real/edges/etcd/port/exchange.h"

#include <algorithm>

#include "real/base/clock.h"
#include "real/edges/rest/json_scanner.h"

namespace pawl::real::etcd {

void ByteQueue::append(std::string bytes) {
  if (bytes_.empty()) {
    bytes_ = std::move(bytes);
  } else {
    bytes_ += bytes;
  }
  memory_.set(bytes_.size());
}

void ByteQueue::consume(std::size_t count) {
  start_ += count;
  if (start_ <= bytes_.size() / 2) return;
  bytes_.substr(std::exchange(start_, 0)).swap(bytes_);
  memory_.set(bytes_.size());
}

Exchange::Exchange(PortState& port, std::function<void()> wake)
    : input(port.buffers.requests),
      changed(port.loop),
      port_(port),
      wake_(std::move(wake)),
      output_(port.buffers.responses) {}

void Exchange::receive(std::string bytes) {
  if (!is_open() || has_overflowed_) return;
  input.append(std::move(bytes));
  has_overflowed_ = input.view().size() > kInputBytesMax || !input.fits();
  if (has_overflowed_) input.consume(input.view().size());
  changed.notify();
}

void Exchange::end_input() {
  has_input_ended_ = true;
  changed.notify();
}

void Exchange::consume_output(std::size_t count) {
  if (count == 0) return;
  output_.consume(count);
  unread_since_ = read_monotonic();
  changed.notify();
}

bool Exchange::is_stalled(Instant now) const {
  const rest::Settings& settings = port_.settings.http;
  if (output().empty()) return is_open() && now - incomplete_since >= settings.request_timeout;
  const Duration unread = now - unread_since_;
  return unread >= settings.unread_timeout || port_.buffers.responses.is_hogged_for(unread);
}

void Exchange::close() {
  wake_ = nullptr;
  // A response that is cut short must not end like a complete one.
  is_finished_ = false;
  output_.consume(output().size());
  changed.notify();
}

void Exchange::write(std::string bytes) {
  if (!is_open()) return;
  if (output().empty()) unread_since_ = read_monotonic();
  output_.append(std::move(bytes));
  wake_();
}

void Exchange::finish() {
  if (!is_open()) return;
  is_finished_ = true;
  wake_();
  changed.notify();
}

ExchangeCall::ExchangeCall(PortState& port, std::shared_ptr<Exchange> exchange, bool is_stream)
    : exchange_(std::move(exchange)), is_stream_(is_stream), parsed_(port.buffers.requests) {
  const rest::HttpRequest& request = exchange_->request;
  for (const std::string_view name : {"authorization", "grpc-metadata-token", "token"})
    if (const auto value = request.header(name)) metadata_.token = *value;
  metadata_.certificate_name = exchange_->certificate_name;
  metadata_.requires_leader =
      request.header("hasleader") == "true" || request.header("grpc-metadata-hasleader") == "true";
}

void ExchangeCall::refuse_large_requests() { request_bytes_max_ = rest::kAnonymousRequestBytesMax; }

bool ExchangeCall::is_congested() const {
  constexpr std::size_t kUnsentBytesMax = 32U << 10U;
  return exchange_->output().size() >= kUnsentBytesMax;
}

Call::Input ExchangeCall::try_read(Message& request) {
  if (exchange_->has_overflowed()) finish(kTooManyRequests);
  if (!is_open()) return Input::End;
  const std::size_t available = exchange_->input.view().size();
  const auto is_complete = parse(request);
  const std::size_t left = exchange_->input.view().size();
  const Instant since = std::exchange(exchange_->incomplete_since, kNever);
  if (!is_complete) {
    finish(is_complete.error());
    return Input::End;
  }
  if (*is_complete) {
    parsed_.set(available - left);
    return Input::Ready;
  }
  if (exchange_->has_input_ended()) {
    if (left > 0) finish({Code::InvalidArgument, "unexpected EOF"});
    return Input::End;
  }
  if (left > 0 || !is_stream_) exchange_->incomplete_since = std::min(since, read_monotonic());
  return Input::Pending;
}

}  // namespace pawl::real::etcd
