// Leases end by entries of the log, like all that changes: when one is over by cluster time, the leader makes
// an entry, unless one is under way that ends it. So a lock is free, or another's, on every member at the
// same entry, also where nobody asks for anything. And who waits for it hears of it at once (awaiting.h).
// Leases that go on need an entry only now and then (lease_book.h).

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/node/group/group.h"

namespace pawl::node {

namespace {
/// What nobody has renewed ends so many at a time; the next entry goes on.
constexpr std::uint64_t kEndedAtOnce = 16;
}  // namespace

/// When leases are over that no entry ends yet; none: never, as far as is known.
std::optional<ClusterTime> Group::next_end_in_log() const {
  const std::optional<ClusterTime> next = machine_.locks().next_end();
  const bool ends_anyway = next && newest_stamp().time >= *next && raft_.last_index() > applied_;
  return ends_anyway ? std::nullopt : next;
}

/// When the leader logs the time although no lease ends. None while entries are in flight: they log it.
std::optional<ClusterTime> Group::next_lease_checkpoint() const {
  const Duration interval = options_.lease_checkpoint_interval;
  if (interval == Duration{} || !machine_.locks().next_end() || raft_.last_index() > applied_) return {};
  return applied_time_ + interval;
}

/// When the leader has to look after leases; kNever: it need not, as far as is known now.
Instant Group::next_lease_end(Instant now) const {
  if (machine_.locks().count() == 0 && lease_book_.count() == 0) return kNever;
  // At the end of the log nothing changes any more.
  if (!raft_.is_leader() || disk_.is_full() || raft_.last_index().value >= kRequestIndexMax) return kNever;
  std::optional<ClusterTime> next = next_end_in_log();
  if (lease_book_.term() == raft_.term())
    if (const auto look = lease_book_.next_look(); look && (!next || *look < *next)) next = look;
  if (const auto due = next_lease_checkpoint(); due && (!next || *due < *next)) next = due;
  return next ? now + (*next - clock_.read(now)) : kNever;
}

void Group::end_leases(const Work& work) {
  const Instant now = work.now.monotonic;
  // Who hands leadership over leaves it to the next leader.
  if (next_lease_end(now) > now || raft_.status().is_handing_over) return;
  Command ending = begin_command(work.now);
  const std::vector<machine::LockRelease> over =
      lease_book_.take_over(ending.now, machine_.locks(), kEndedAtOnce);
  const std::optional<ClusterTime> next = next_end_in_log();
  const bool is_over_in_log = next && *next <= ending.now;
  const std::optional<ClusterTime> checkpoint = next_lease_checkpoint();
  const bool is_checkpoint_due = checkpoint && *checkpoint <= ending.now;
  if (over.empty() && !is_over_in_log && !is_checkpoint_due) return;
  PAWL_SOMETIMES("node.lease-ends-though-nobody-asks", is_over_in_log);
  PAWL_SOMETIMES("node.lease-ends-before-the-log-would-end-it", !over.empty());
  std::uint64_t bytes = kEntryBytesLeast;
  for (const machine::LockRelease& claim : over) {
    ending.requests.push_back({.key = {}, .operation = claim});
    bytes += machine::size_bytes(ending.requests.back());
  }
  const auto index = raft_.propose(now, std::make_shared<const Command>(std::move(ending)),
                                   static_cast<std::uint32_t>(bytes));
  PAWL_CHECK(index.has_value());
  lease_book_.end(over, *index);
}

/// The claim that is renewed, if it holds its lock by now and will go on to. Valid until the next entry is
/// applied.
const machine::Lock* Group::find_holder(const machine::LockRenew& renew) const {
  const machine::LockRowKey key{.name = renew.name, .token = renew.token};
  const machine::Lock* claim = machine_.locks().find(key);
  if (claim == nullptr || lease_book_.is_ending(key)) return nullptr;
  if (claim->session && lease_book_.is_ending({claim->session->lock, claim->session->token})) return nullptr;
  return machine_.locks().is_holder(key) ? claim : nullptr;
}

/// Whatever becomes of the renewal, its holder may be told that it was done. True: the log need not say so,
/// for it says as much already.
bool Group::renew_in_memory(const machine::Request& request, const machine::Lock& holder, Instant now) {
  const auto& renew = std::get<machine::LockRenew>(request.operation);
  // It goes on for as long as its session.
  if (holder.lease == Duration{}) return false;
  const ClusterTime read = clock_.read(now);
  lease_book_.tell(holder, read + machine::with_drift(renew.lease));
  const bool is_plain = !request.key && !renew.owner && renew.lease == holder.lease;
  // Whoever leads next may have heard no later stamp than this one, and have counted since by a faster clock,
  // as this node may have by a slower one. Without a stamp of this term nobody knows what the others count
  // from.
  const Duration since = machine::with_drift(read - applied_time_);
  const ClusterTime there = applied_time_ + machine::with_drift(since + renew.lease);
  const bool is_in_log = applied_stamp_.term == raft_.term() && there <= holder.ends;
  PAWL_SOMETIMES("node.renewal-needs-no-entry", is_plain && is_in_log);
  PAWL_SOMETIMES("node.renewal-needs-an-entry", is_plain && !is_in_log);
  return is_plain && is_in_log;
}

machine::Outcome Group::look(const machine::Query& query, Instant now) const {
  machine::Outcome outcome = machine_.query(query);
  auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  if (locked == nullptr || locked->lock.ends == machine::kNoEnd) return outcome;
  // Only a leader knows whether it ends before the log says.
  const ClusterTime read = clock_.read(now);
  const ClusterTime ends = lease_book_.term() == raft_.term() ? lease_book_.end_of(locked->lock) : read;
  locked->left = std::max(machine::without_drift(ends - read), milliseconds(1));
  return outcome;
}

}  // namespace pawl::node
