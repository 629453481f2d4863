#include "sim/programs/requests/transcript.h"

#include <fmt/format.h>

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

void Transcript::begin_request(RequestKind kind, std::string_view text, bool gets_reply) {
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
  if (gets_reply) unanswered_.push_back(latest_);
  if (unanswered_.size() > kUnansweredMax) unanswered_.pop_front();
  add_to_request(text);
}

void Transcript::add_to_request(std::string_view text) {
  if (latest_) add(latest_, latest_->request, text);
}

void Transcript::add_to_reply(std::string_view text, std::string_view separator) {
  if (unanswered_.empty()) return add_unasked(text);
  std::string& reply = unanswered_.front()->reply;
  add(unanswered_.front(), reply, fmt::format("{}{}", reply.empty() ? "" : separator, text));
}

void Transcript::add_unasked(std::string_view text) {
  std::string whole;
  add(nullptr, whole, text);
}

void Transcript::end_reply() {
  if (!unanswered_.empty()) unanswered_.pop_front();
}

void Transcript::add(const std::shared_ptr<Exchange>& exchange, std::string& whole, std::string_view text) {
  if (text.empty() || whole.size() > kPayloadSizeMax) return;
  const std::size_t room = kPayloadSizeMax - whole.size();
  // The dots of an excerpt take the text beyond its limit, so nothing is added later.
  std::string kept = text.size() <= room ? std::string(text) : excerpt(text, room) + " (cut)";
  pieces_.push_back({exchange, kept, whole.empty()});
  whole += kept;
}

}  // namespace pawl::sim::external
