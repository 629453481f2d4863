#include "sim/pawl/oracle/lease_bound.h"

#include <fmt/format.h>

#include <algorithm>
#include <optional>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

Duration plus_a_sixteenth(Duration lease) { return lease + nanoseconds(lease.ns / 16); }

/// From the oldest entry that is not applied to the newest.
Duration apply_backlog(const raft::Raft& raft, LogIndex applied) {
  std::optional<ClusterTime> oldest;
  Duration backlog;
  for (LogIndex index = applied.next(); raft.entry_at(index) != nullptr; index = index.next()) {
    const auto& command = raft.entry_at(index)->command;
    if (!command) continue;
    oldest = oldest.value_or(command->now);
    backlog = command->now - *oldest;
  }
  return backlog;
}

}  // namespace

LeaseBound::LeaseBound(const node::Options& options, LogIndex begin, Findings& findings)
    : findings_(&findings),
      silence_max_(options.lease_checkpoint_interval == Duration{}
                       ? Duration{INT64_MAX}
                       : options.lease_checkpoint_interval + options.raft.election_timeout),
      heartbeat_(options.raft.heartbeat_interval),
      queue_time_max_(options.forward_timeout),
      index_(begin) {}

void LeaseBound::stepped(const NodeStep& step) {
  const raft::Status& raft = step.status.raft;
  if (raft.role != raft::Role::Leader) return;
  Leadership& leadership = leaderships_[raft.term];
  const LogIndex before = std::exchange(leadership.last, raft.last);
  leadership.was_hindered = leadership.was_hindered || raft.is_handing_over || step.status.disk_is_full;
  if (step.slow_time == Duration{} && !step.status.is_applying) return;
  const bool has_queue = !step.machine.machine().ledger().queue().empty();
  leadership.write_time =
      std::max(leadership.write_time, apply_backlog(step.machine.raft(), step.status.applied) +
                                          (has_queue ? queue_time_max_ : Duration{}));
  if (!step.follows || before == LogIndex{} || step.follows->until - step.follows->from <= heartbeat_ ||
      step.now - step.follows->until > heartbeat_)
    return;
  // The node's clock may be fast.
  const Duration since = step.now - step.follows->from;
  const SimTime began = findings_->now() + nanoseconds(since.ns / 16 - since.ns);
  for (LogIndex index = before.next(); index <= raft.last; index = index.next())
    slow_step_before_[{raft.term, index}] = began;
}

void LeaseBound::read_log(const LogBook& logs, LogIndex last) {
  while (index_ < last) {
    index_ = index_.next();
    if (const Command* command = logs.committed_command(index_))
      begin_entry(logs.committed_term(index_), *command);
  }
}

void LeaseBound::begin_entry(Term term, const Command& command) {
  const Duration gap = command.now - std::exchange(now_, command.now);
  const bool is_real_outage = std::exchange(term_, term) != term || gap > silence_max_;
  bool ends_leases = false;
  for (const machine::Request& request : command.requests.others()) {
    const auto* release = std::get_if<machine::LockRelease>(&request.operation);
    if (release == nullptr || !release->is_over) continue;
    ends_leases = true;
    holders_.erase({release->name, release->token});
  }
  if (!ends_leases && !is_real_outage && command.outage == Duration{}) return;
  Leadership& leadership = leaderships_[term];
  if (!is_real_outage && command.outage > Duration{})
    leadership.slow_step = std::max(leadership.slow_step, gap);
  for (auto& [claim, holder] : holders_) {
    if (ends_leases && holder.due <= now_) ++holder.turns_waited;
    const ClusterTime extended = now_ + plus_a_sixteenth(std::min(holder.lease, command.outage));
    const bool is_extended = command.outage > Duration{} && holder.ends > now_ - command.outage;
    if (is_extended) holder.ends = std::max(holder.ends, extended);
    if (is_real_outage)
      holder.due = holder.ends;
    else if (is_extended && !leadership.was_hindered)
      check_overdue(claim, holder, leadership);
  }
}

void LeaseBound::check_overdue(const Claim& claim, const Holder& holder, const Leadership& leadership) const {
  const Duration step = leadership.slow_step + leadership.write_time;
  const Duration limit = plus_a_sixteenth(holder.lease) * 3 + step * (4 + holder.turns_waited);
  PAWL_SOMETIMES("oracle.slow-work-postpones-a-lease", now_ > holder.due);
  if (now_ - holder.due <= limit) return;
  findings_->violated(
      oracle::kLeaseBound,
      fmt::format(
          "lock {} (token {}) is still held {} ms after its lease was over; with slow steps of up to {} "
          "ms, the limit is {} ms",
          claim.first, claim.second, (now_ - holder.due).ns / 1'000'000, step.ns / 1'000'000,
          limit.ns / 1'000'000),
      "too late");
}

void LeaseBound::committed(const LogBook& logs, const CommittedEntry& entry, const LeasePromises& promises) {
  read_log(logs, entry.index);
  const auto slow_step = slow_step_before_.find({logs.committed_term(entry.index), entry.index});
  for (const model::HolderChange& change : entry.holders) {
    const Claim claim{change.claim.lock, change.claim.token};
    if (change.is_grant) {
      const ClusterTime ends = now_ + plus_a_sixteenth(change.lease);
      if (change.lease != Duration{}) holders_[claim] = {.lease = change.lease, .due = ends, .ends = ends};
      continue;
    }
    holders_.erase(claim);
    if (slow_step != slow_step_before_.end() && promises.has_expired_after(claim, slow_step->second))
      findings_->violated(
          oracle::kLeaseBound,
          fmt::format("lock {} (token {}) expired right after a slow step, in which its holder "
                      "could not renew it",
                      claim.first, claim.second),
          "too early");
  }
  for (const machine::Outcome& outcome : entry.outcomes) {
    const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
    const auto found =
        locked == nullptr ? holders_.end() : holders_.find({locked->lock.name, locked->lock.token});
    if (found == holders_.end()) continue;
    Holder& holder = found->second;
    holder.lease = std::max(holder.lease, locked->lock.lease);
    holder.due = std::max(holder.due, locked->lock.ends);
    holder.ends = std::max(holder.ends, holder.due);
  }
}

}  // namespace pawl::sim
