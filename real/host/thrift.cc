#include "real/host/thrift.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "real/auth/policy.h"

namespace pawl::real {
namespace {

/// Such a request follows each change of users or roles, to tell every follower at once that it has
/// committed.
bool announces_policy(const machine::Request& request) {
  const auto* deletion = store::request_as<store::DeleteKeyRequest>(request.operation);
  return deletion != nullptr && deletion->space == auth::kPolicySpace;
}

bool is_urgent(const raft::Entry& entry) {
  return entry.command && std::ranges::any_of(entry.command->requests.others(), announces_policy);
}

/// Anything else is somebody's answer, a question for readers, or rare.
bool brings_ordinary_entries(const node::PeerMessage& message) {
  const auto* inner = std::get_if<raft::Message>(&message);
  const auto* append = inner == nullptr ? nullptr : std::get_if<raft::AppendRequest>(inner);
  return append != nullptr && !append->entries.empty() && std::ranges::none_of(append->entries, is_urgent);
}

}  // namespace

void Thrift::rank(std::span<const Standing> voters) {
  for (Voter& it : voters_) it.votes = false;
  for (const auto& [node, match] : voters) {
    auto voter = std::ranges::find(voters_, node, &Voter::node);
    if (voter == voters_.end()) voter = voters_.insert(voter, {.node = node});
    voter->match = match;
    voter->votes = true;
  }
  std::erase_if(voters_, [](const Voter& it) { return !it.votes && it.waiting.empty(); });
  // By insertion: they are few and mostly in order, and equal ones keep theirs.
  for (auto it = voters_.begin(); it != voters_.end(); ++it)
    std::rotate(std::ranges::upper_bound(voters_.begin(), it, it->match, std::greater{}, &Voter::match), it,
                it + 1);
  const std::size_t quorum = voters.size() / 2 + 1;
  std::size_t ahead = 0;
  for (Voter& it : voters_) it.is_spare = it.votes && ahead++ >= quorum;
}

Thrift::Frames Thrift::pass(const node::Envelope& envelope, Frames frames, Instant now) {
  const auto voter = std::ranges::find(voters_, envelope.to, &Voter::node);
  if (voter == voters_.end()) return frames;
  std::ranges::move(frames, std::back_inserter(voter->waiting));
  const bool may_wait = voter->is_spare && std::ranges::all_of(envelope.messages, brings_ordinary_entries);
  if (may_wait && now < voter->sent_at + kPeriod) return {};
  voter->sent_at = now;
  return std::exchange(voter->waiting, {});
}

std::vector<Thrift::Leaving> Thrift::take_due(Instant now) {
  std::vector<Leaving> due;
  for (Voter& it : voters_) {
    if (it.waiting.empty() || (it.is_spare && now < it.sent_at + kWaitMax)) continue;
    it.sent_at = now;
    due.push_back({it.node, std::exchange(it.waiting, {})});
  }
  return due;
}

Instant Thrift::wake_at() const {
  Instant at = kNever;
  for (const Voter& it : voters_)
    if (!it.waiting.empty()) at = std::min(at, it.sent_at + kWaitMax);
  return at;
}

}  // namespace pawl::real
