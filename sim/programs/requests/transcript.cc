#include "sim/programs/requests/transcript.h"

#include <fmt/format.h>

#include <boost/algorithm/string/predicate.hpp>

#include "sim/linux/base/text.h"

namespace pawl::sim::external {
namespace {

/// A stream of requests that get no replies must not fill the memory.
constexpr std::size_t kUnansweredMax = 10'000;

}  // namespace

std::string Exchange::summary(std::size_t size_max) const {
  const std::string start =
      excerpt(std::string_view(request).substr(0, request.find_last_not_of(' ') + 1), size_max);
  return commits.empty() ? start : fmt::format("{} after {}", start, excerpt(commits, size_max));
}

Transcript::ExchangePtr Transcript::begin_request(RequestKind kind, std::string_view text, Reply reply) {
  using enum RequestKind::Role;
  const RequestKind::Role role = kind.role;
  latest_ = std::make_shared<Exchange>(std::move(kind));
  if (role == Commit && uncommitted_) {
    const RequestKind& last = uncommitted_->kind;
    latest_->kind = {last.role, fmt::format("{} after {}", latest_->kind.name, last.name),
                     fmt::format("{} after {}", latest_->kind.name, last.family)};
    latest_->commits = uncommitted_->request;
  } else if (role == Commit) {
    latest_->kind.role = Boundary;
  }
  if (role == Commit || role == Boundary) uncommitted_ = nullptr;
  if (role == Write || (role == Read && (!uncommitted_ || uncommitted_->kind.role == Read)))
    uncommitted_ = latest_;
  if (reply == Reply::InOrder) unanswered_.push_back(latest_);
  if (reply == Reply::None) latest_->result = CallResult::Untold;
  if (unanswered_.size() > kUnansweredMax) unanswered_.pop_front();
  news_.requests.push_back(latest_);
  add_to_request(text);
  return latest_;
}

void Transcript::begin_statement(RequestKind kind, std::string_view text, Reply reply) {
  using enum RequestKind::Role;
  const bool begins =
      boost::istarts_with(kind.name, "begin") || boost::istarts_with(kind.name, "start transaction");
  const bool ends = kind.role == Commit || (kind.role == Boundary && !begins);
  const bool needs_one = begins || (!commits_by_itself_ && (kind.role == Read || kind.role == Write));
  if (needs_one && !std::exchange(is_in_transaction_, true)) ++transaction_count_;
  begin_request(std::move(kind), text, reply)->transaction = is_in_transaction_ ? transaction_count_ : 0;
  if (ends) is_in_transaction_ = false;
}

Transcript::ExchangePtr Transcript::begin_delivery(RequestKind kind) {
  return std::make_shared<Exchange>(Exchange{.kind = std::move(kind), .is_watched = true});
}

void Transcript::set_transaction_state(bool is_open, bool commits_by_itself) {
  commits_by_itself_ = commits_by_itself;
  // The statements that were sent after this reply's may have changed the state again.
  if (unanswered_.size() > 1) return;
  if (is_open && !is_in_transaction_) ++transaction_count_;
  is_in_transaction_ = is_open;
}

void Transcript::add_to_request(const ExchangePtr& exchange, std::string_view text) {
  if (exchange) add(exchange, exchange->request, text);
}

void Transcript::add_to_reply(std::string_view text, std::string_view separator) {
  const ExchangePtr exchange = awaited();
  add_to_reply_of(exchange, fmt::format("{}{}", !exchange || exchange->reply.empty() ? "" : separator, text));
}

void Transcript::add_to_reply_of(const ExchangePtr& exchange, std::string_view text) {
  std::string unasked;
  if (exchange && !text.empty()) begin_reply(exchange);
  add(exchange, exchange ? exchange->reply : unasked, text);
}

void Transcript::begin_reply(const ExchangePtr& exchange) {
  if (!std::exchange(exchange->has_reply, true)) news_.begun_replies.push_back(exchange);
}

void Transcript::set_result(CallResult result) {
  if (const ExchangePtr exchange = awaited(); exchange && exchange->result == CallResult::Open)
    exchange->result = result;
}

void Transcript::end_reply() {
  if (unanswered_.empty()) return;
  set_result(CallResult::Succeeded);
  end_reply_of(unanswered_.front(), unanswered_.front()->result);
  unanswered_.pop_front();
}

void Transcript::end_reply_of(const ExchangePtr& exchange, CallResult result) {
  begin_reply(exchange);
  exchange->result = result;
  news_.ended_replies.push_back(exchange);
}

void Transcript::forget_unanswered() {
  for (const ExchangePtr& exchange : std::exchange(unanswered_, {})) exchange->result = CallResult::Untold;
}

void Transcript::add(const ExchangePtr& exchange, std::string& whole, std::string_view text) {
  if (text.empty() || whole.size() > kPayloadSizeMax) return;
  const std::size_t room = kPayloadSizeMax - whole.size();
  // The dots of an excerpt take the text beyond its limit, so nothing is added later.
  std::string kept = text.size() <= room ? std::string(text) : excerpt(text, room) + " (cut)";
  news_.pieces.push_back({exchange, kept, whole.empty()});
  whole += kept;
}

}  // namespace pawl::sim::external
