#include "sim/pawl/oracle/lease_grace.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

LeaseGrace::LeaseGrace(const node::Options& options, LogIndex begin, Findings& findings)
    : findings_(&findings),
      silence_max_(options.lease_checkpoint_interval == Duration{}
                       ? Duration{}
                       : options.lease_checkpoint_interval + options.raft.election_timeout),
      heartbeat_(options.raft.heartbeat_interval),
      index_(begin) {}

void LeaseGrace::stepped(const NodeStep& step) {
  const raft::Status& raft = step.status.raft;
  Process& process = processes_[step.node];
  if (process.life != step.life) process = {.life = step.life};
  const auto add_slow_work = [&](Instant from, Instant until) {
    process.slow_from = from > process.slow_until + heartbeat_ ? from : std::min(process.slow_from, from);
    process.slow_until = std::max(process.slow_until, until);
  };
  if (process.applying) {
    const auto [applied, since] = *process.applying;
    if (step.now - since > heartbeat_) add_slow_work(since, step.now);
    if (!step.status.is_applying || applied != step.status.applied) process.applying.reset();
  }
  if (step.status.is_applying && !process.applying) process.applying = {step.status.applied, step.now};
  if (const Duration waited = process.log_wait.stepped(step);
      silence_max_ != Duration{} && waited > silence_max_)
    add_slow_work(step.now - waited, step.now);
  // The group takes part in a slow step, or learns of it in its next one.
  const Duration slow_step = step.slow_time - std::exchange(process.slow_time, step.slow_time);
  if (slow_step > Duration{}) add_slow_work(step.slow_until - slow_step, step.slow_until);
  const LogIndex before = std::exchange(process.last, raft.last);
  if (raft.role != raft::Role::Leader || before >= raft.last) return;
  // A leadership transfer can delay the next entry. Its outage then still includes the slow work.
  const raft::Entry* next = step.machine.raft().entry_at(before.next());
  const Duration outage = next != nullptr && next->command != nullptr ? next->command->outage : Duration{};
  const bool is_silence = silence_max_ != Duration{} && outage > silence_max_;
  if (step.now <= process.slow_until + (is_silence ? std::max(outage, heartbeat_) : heartbeat_))
    for (LogIndex index = before.next(); index <= raft.last; index = index.next())
      slow_work_before_[{raft.term, index}] = process.slow_until - process.slow_from + heartbeat_;
}

void LeaseGrace::read_log(const LogBook& logs, LogIndex last) {
  while (index_ < last) {
    index_ = index_.next();
    if (const Command* command = logs.committed_command(index_))
      begin_entry(logs.committed_term(index_), *command);
  }
}

void LeaseGrace::begin_entry(Term term, const Command& command) {
  const ClusterTime before = std::exchange(now_, command.now);
  const bool is_new_leader = std::exchange(term_, term) != term;
  const Duration gap = now_ - before;
  const Duration outage =
      is_new_leader || (silence_max_ != Duration{} && gap > silence_max_) ? gap : Duration{};
  const auto slow = slow_work_before_.extract({term, index_});
  const Duration slow_work = slow.empty() ? Duration{} : slow.mapped();
  if (command.outage > std::max(outage, slow_work))
    findings_->violated(
        oracle::kLeaseGrace,
        fmt::format("entry {} extends leases for an outage of {} us; the log shows one of {} us",
                    index_.value, command.outage.ns / 1000, outage.ns / 1000));
  // The log cannot tell a long step from an outage, but slow work postpones a lease only three times.
  const bool is_slow_work = !is_new_leader && slow_work > Duration{} && gap - slow_work <= silence_max_;
  for (auto& [claim, holder] : holders_) {
    if (command.outage > Duration{} && is_slow_work && ++holder.slow_work_graces > 3) continue;
    if (outage == Duration{} || holder.is_ending || holder.ends <= before) continue;
    PAWL_SOMETIMES("oracle.outage-outlasts-a-lease", holder.ends <= now_);
    holder.grace_ends = std::max(holder.grace_ends, now_ + std::min(holder.lease, outage));
    holder.ends = std::max(holder.ends, holder.grace_ends);
  }
  for (const machine::Request& request : command.requests) {
    const auto* release = std::get_if<machine::LockRelease>(&request.operation);
    if (release == nullptr || !release->is_over) continue;
    if (const auto holder = holders_.find({release->name, release->token}); holder != holders_.end())
      holder->second.is_ending = true;
  }
}

void LeaseGrace::committed(const LogBook& logs, const CommittedEntry& entry) {
  read_log(logs, entry.index);
  for (const model::HolderChange& change : entry.holders)
    if (change.is_grant)
      holders_[{change.claim.lock, change.claim.token}] = {.lease = change.lease,
                                                           .ends = now_ + change.lease};
  note_renewals(entry);
  std::map<Claim, Holder> ended;
  for (const model::HolderChange& change : entry.holders)
    if (!change.is_grant) ended.insert(holders_.extract({change.claim.lock, change.claim.token}));
  for (const model::HolderChange& change : entry.holders) {
    if (change.is_grant || is_released_by_client(change.claim, entry)) continue;
    if (change.session && !holders_.contains({change.session->lock, change.session->token})) continue;
    const ClusterTime grace_ends = ended[{change.claim.lock, change.claim.token}].grace_ends;
    if (now_ < grace_ends)
      findings_->violated(
          oracle::kLeaseGrace,
          fmt::format("lock {} (token {}) expired {} us before the end of its grace after an outage",
                      change.claim.lock, change.claim.token, (grace_ends - now_).ns / 1000));
  }
}

void LeaseGrace::note_renewals(const CommittedEntry& entry) {
  for (const machine::Outcome& outcome : entry.outcomes) {
    const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
    if (locked == nullptr) continue;
    const auto holder = holders_.find({locked->lock.name, locked->lock.token});
    if (holder == holders_.end()) continue;
    // The response may be a stored one, from before later renewals.
    holder->second.lease = std::min(holder->second.lease, locked->lock.lease);
    if (locked->lock.ends > holder->second.ends) holder->second.slow_work_graces = 0;
    holder->second.ends = std::max(holder->second.ends, locked->lock.ends);
  }
}

}  // namespace pawl::sim
