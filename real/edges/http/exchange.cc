#include "real/edges/http/exchange.h"

#include <absl/strings/match.h>
#include <absl/strings/numbers.h>
#include <fmt/chrono.h>

#include <algorithm>
#include <ctime>

#include "real/base/clock.h"
#include "real/edges/http/request_reader.h"

namespace pawl::real::http {
namespace {

constexpr Duration kHeartbeatInterval = seconds(15);
constexpr std::size_t kUnsentBytesMax = 32U << 10U;
/// With less input waiting, a client is not held back.
constexpr std::size_t kInputAheadBytes = 64U << 10U;

}  // namespace

Refusal buffers_full() { return {429, "this node's client buffers are full; retry later"}; }

Refusal request_timed_out() {
  return {408, "the rest of the request did not arrive in time (--http-seconds)"};
}

void InputBuffer::append(std::string bytes) {
  if (bytes_.empty()) {
    bytes_ = std::move(bytes);
  } else {
    bytes_ += bytes;
  }
  memory_.set(bytes_.size());
}

void InputBuffer::consume(std::size_t count) {
  start_ += count;
  if (start_ <= bytes_.size() / 2) return;
  bytes_.substr(std::exchange(start_, 0)).swap(bytes_);
  memory_.set(bytes_.size());
}

std::string InputBuffer::take() {
  memory_.set(0);
  bytes_.erase(0, std::exchange(start_, 0));
  return std::exchange(bytes_, {});
}

std::string_view OutputBuffer::front() const {
  return empty() ? std::string_view() : std::string_view(writes_[first_]).substr(offset_);
}

void OutputBuffer::append(std::string bytes) {
  if (bytes.empty()) return;
  size_ += bytes.size();
  memory_.add(bytes.size());
  writes_.push_back(std::move(bytes));
}

void OutputBuffer::consume(std::size_t count) {
  size_ -= count;
  offset_ += count;
  if (offset_ < writes_[first_].size()) return;
  memory_.set(memory_.bytes() - std::exchange(offset_, 0));
  std::string().swap(writes_[first_++]);
  if (first_ > writes_.size() / 2)
    writes_.erase(writes_.begin(), writes_.begin() + static_cast<std::ptrdiff_t>(std::exchange(first_, 0)));
}

void OutputBuffer::clear() {
  writes_.clear();
  first_ = offset_ = size_ = 0;
  memory_.set(0);
}

Exchange::Exchange(Port& shared, tls::Identity client, std::function<void()> wake, WatchCounter* watches)
    : port(shared),
      identity(std::move(client)),
      input(shared.buffers.requests),
      changed(shared.loop),
      incomplete_since(read_monotonic()),
      wake_(std::move(wake)),
      watches_(watches),
      output_(shared.buffers.responses) {}

std::optional<Refusal> Exchange::check_body(std::uint64_t limit) const {
  if (request.header("content-encoding").value_or("identity") != "identity")
    return Refusal{415, "Content-Encoding is not supported"};
  if (request.header("content-range")) return Refusal{400, "Content-Range is not supported"};
  if (input.view().size() > limit || is_input_too_large_) return body_too_large(limit);
  if (has_overflowed_) return buffers_full();
  const auto declared = request.header("content-length");
  if (!declared || request.version != HttpRequest::Version::Http2) return std::nullopt;
  std::uint64_t length = 0;
  const bool is_number = absl::SimpleAtoi(std::string(*declared), &length);
  if (is_number && length > limit) return body_too_large(limit);
  if (!is_number || (has_input_ended_ && length != input.view().size()))
    return Refusal{400, "the body does not have the length that Content-Length gives"};
  return std::nullopt;
}

Task<bool> Exchange::read_body(std::uint64_t limit) {
  body_limit_ = limit;
  while (is_open()) {
    if (const auto refusal = check_body(limit)) {
      request.keep_alive = false;
      refuse(*refusal);
    } else if (has_input_ended_) {
      pause_input();
      co_return true;
    } else if (port.is_retired) {
      request.keep_alive = false;
      refuse({503, "this node is shutting down; try another node"});
    } else {
      await_input(true);
      co_await changed.wait();
    }
  }
  co_return false;
}

void Exchange::await_input(bool is_due) {
  if (!is_due)
    incomplete_since = kNever;
  else if (incomplete_since == kNever)
    incomplete_since = read_monotonic();
  if (!std::exchange(wants_input_, true) && (credit_ > 0 || owes_continue_) && is_open()) wake_();
}

void Exchange::pause_input() {
  wants_input_ = false;
  incomplete_since = kNever;
}

std::size_t Exchange::take_credit() {
  return wants_input_ || is_finished_ || input.view().size() < kInputAheadBytes ? std::exchange(credit_, 0)
                                                                                : 0;
}

void Exchange::end_head() {
  const auto expectation = request.header("expect");
  owes_continue_ = expectation && request.version != HttpRequest::Version::Http10 &&
                   absl::EqualsIgnoreCase(std::string(*expectation), "100-continue");
}

bool Exchange::take_continue() {
  return wants_input_ && !has_input_ended_ && !has_response() && std::exchange(owes_continue_, false);
}

void Exchange::receive(std::string bytes) {
  credit_ += bytes.size();
  if (!is_open() || has_overflowed_) return;
  input.append(std::move(bytes));
  is_input_too_large_ = input.view().size() > port.settings.input_bytes_max;
  has_overflowed_ = is_input_too_large_ || !input.fits();
  if (has_overflowed_) input.take();
  changed.notify();
}

void Exchange::end_input() {
  has_input_ended_ = true;
  incomplete_since = kNever;
  changed.notify();
}

void Exchange::respond(HttpResponse response) {
  if (!is_open() || has_response()) return;
  std::string body = std::exchange(response.body, {});
  has_known_length_ = true;
  begin(std::move(response));
  write(std::move(body));
  finish();
}

void Exchange::begin(HttpResponse head, std::string_view heartbeat) {
  if (!is_open() || has_response()) return;
  head_ = std::move(head);
  heartbeat_ = heartbeat;
  wake_();
}

void Exchange::write(std::string bytes) {
  if (!is_open()) return;
  if (output_.empty()) output_moved_at_ = read_monotonic();
  output_.append(std::move(bytes));
  wake_();
}

void Exchange::finish(Fields trailers) {
  if (!is_open()) return;
  trailers_ = std::move(trailers);
  is_finished_ = true;
  if (!has_input_ended_) incomplete_since = read_monotonic();
  wake_();
  changed.notify();
}

bool Exchange::is_congested() const { return output_.size() >= kUnsentBytesMax; }

Fields Exchange::response_headers() const {
  Fields fields;
  if (!head_->security_policy.empty()) {
    // The last three keep browsers from rendering a stored value, or loading it into another site's page.
    fields = {{"Date", fmt::format("{:%a, %d %b %Y %H:%M:%S} GMT", fmt::gmtime(std::time(nullptr)))},
              {"Cache-Control", "no-store"},
              {"X-Content-Type-Options", "nosniff"},
              {"Content-Security-Policy", std::string(head_->security_policy)},
              {"Cross-Origin-Resource-Policy", "same-origin"}};
  }
  if (head_->status != 304) fields.emplace_back("Content-Type", head_->content_type);
  fields.insert(fields.end(), head_->headers.begin(), head_->headers.end());
  if (!mark.empty()) fields.emplace_back(kMarkHeader, mark);
  if (has_known_length_ && head_->status != 304)
    fields.emplace_back("Content-Length", std::to_string(output_.size()));
  return fields;
}

void Exchange::consume_output(std::size_t count) {
  output_.consume(count);
  if (is_finished_ && output_.empty()) return;
  output_moved_at_ = read_monotonic();
  changed.notify();
}

bool Exchange::is_input_overdue(Instant now) const {
  if (!wake_ || !output_.empty()) return false;
  // Otherwise clients that send a byte now and then could keep the memory from all others.
  const bool counts_progress = !port.buffers.requests.is_full();
  const Instant since = counts_progress ? std::max(incomplete_since, input_moved_at) : incomplete_since;
  return now - since >= port.settings.request_timeout;
}

bool Exchange::is_output_overdue(Instant now, Instant other_progress) const {
  if (output_.empty()) return false;
  const Duration unread = now - std::max(output_moved_at_, other_progress);
  return unread >= port.settings.unread_timeout || port.buffers.responses.is_hogged_for(unread);
}

void Exchange::send_heartbeat_if_due(Instant now) {
  if (!heartbeat_.empty() && output_.empty() && now - output_moved_at_ >= kHeartbeatInterval)
    write(std::string(heartbeat_));
}

std::string Exchange::begin_watch() {
  if (is_watch_ || watches_ == nullptr || !is_open()) return {};
  std::string refusal = watches_->begin_watch();
  is_watch_ = refusal.empty();
  return refusal;
}

void Exchange::end_watch() {
  if (std::exchange(is_watch_, false)) watches_->end_watch();
}

void Exchange::close() {
  end_watch();
  wake_ = nullptr;
  // A response that is cut short must not end like a complete one.
  is_finished_ = false;
  output_.clear();
  changed.notify();
}

}  // namespace pawl::real::http
