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

LeaseBound::LeaseBound(const node::Options& options, LogIndex begin, bool has_no_faults, Findings& findings)
    : findings_(&findings),
      has_no_faults_(has_no_faults),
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
  const Duration waited = leadership.log_wait.stepped(step);
  // An expiry also waits for a transaction that holds its lock, and for the node's slow steps.
  const Duration held = step.status.store.holds > 0 ? queue_time_max_ : Duration{};
  const Duration slow = step.follows ? step.follows->until - step.follows->from : Duration{};
  leadership.longest_wait = std::max({leadership.longest_wait, waited, held, slow});
  if (waited > silence_max_) {
    leadership.stalled = {step.now - waited, step.now};
    leadership.slow_step = std::max(leadership.slow_step, waited);
  }
  const Duration stalled = leadership.stalled.until - leadership.stalled.from;
  if (stalled > Duration{} && step.now - leadership.stalled.until <= heartbeat_)
    for (LogIndex index = before.next(); index <= raft.last; index = index.next())
      wait_before_[{raft.term, index}] = stalled;
  if (step.slow_time == Duration{} && !step.status.is_applying && stalled == Duration{}) return;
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
  const auto wait = wait_before_.extract({term, index_});
  const Duration silence = wait.empty() ? gap : gap - wait.mapped();
  const bool is_real_outage = std::exchange(term_, term) != term || silence > silence_max_;
  if (has_no_faults_)
    for (auto& [claim, holder] : holders_)
      if (holder.due <= now_ && !holder.ended_before) holder.ended_before = claims_ended_;
  bool ends_leases = false;
  for (const machine::Request& request : command.requests.others()) {
    const auto* release = std::get_if<machine::LockRelease>(&request.operation);
    if (release == nullptr || !release->is_over) continue;
    ends_leases = true;
    const auto ended = holders_.extract({release->name, release->token});
    if (!ended.empty() && !is_real_outage) check_handover(ended.key(), ended.mapped());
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

/// The leader needs a step for each portion of the other leases that end meanwhile, but no commit.
void LeaseBound::check_handover(const Claim& claim, const Holder& holder) const {
  const auto found = leaderships_.find(term_);
  if (!holder.ended_before || silence_max_ == Duration{INT64_MAX} || found == leaderships_.end()) return;
  const Leadership& leadership = found->second;
  const Duration slow_step = leadership.slow_step + leadership.write_time;
  const Duration postponed =
      leadership.slow_step > Duration{} ? plus_a_sixteenth(holder.lease) * 3 : Duration{};
  const std::int64_t others = claims_ended_ - *holder.ended_before;
  const std::int64_t steps = holder.turns_waited + others / 16;
  const Duration limit = postponed + (slow_step + leadership.longest_wait) * 4 +
                         (slow_step + milliseconds(5)) * steps + heartbeat_;
  PAWL_SOMETIMES("oracle.handover-waits-behind-other-leases", others > 100);
  if (leadership.was_hindered || now_ - holder.due <= limit) return;
  findings_->violated(
      oracle::kLeaseBound,
      fmt::format("lock {} (token {}) passed on {} ms after its lease was over; behind {} other "
                  "leases and with writes of up to {} ms, the limit is {} ms",
                  claim.first, claim.second, (now_ - holder.due).ns / 1'000'000, others,
                  leadership.longest_wait.ns / 1'000'000, limit.ns / 1'000'000),
      "late handover");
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
    ++claims_ended_;
    if (const auto ended = holders_.extract(claim); !ended.empty()) check_handover(claim, ended.mapped());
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
    if (holder.due > now_) holder.ended_before.reset();
  }
}

}  // namespace pawl::sim
