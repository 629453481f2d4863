#include "sim/pawl/oracle/lease_grace.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

LeaseGrace::LeaseGrace(const node::Options& options, LogIndex begin, Findings& findings)
    : findings_(&findings),
      gives_grace_(options.raft.members.level >= kIsolationLevel),
      silence_max_(options.lease_checkpoint_interval == Duration{}
                       ? Duration{}
                       : options.lease_checkpoint_interval + options.raft.election_timeout),
      heartbeat_(options.raft.heartbeat_interval),
      index_(begin) {}

void LeaseGrace::stepped(const NodeStep& step) {
  Duration applying{};
  if (const auto known = applying_.find(step.node); known != applying_.end()) {
    applying = step.now - known->second.second;
    if (!step.status.is_applying || known->second.first != step.status.applied) applying_.erase(known);
  }
  if (step.status.is_applying) applying_.try_emplace(step.node, step.status.applied, step.now);
  if (step.status.raft.role != raft::Role::Leader || (step.slow_time == Duration{} && applying <= heartbeat_))
    return;
  auto& [steps, entries] = slow_steps_and_entries_[step.status.raft.term];
  steps = step.slow_time;
  entries = std::max(entries, applying);
}

void LeaseGrace::read_log(const LogBook& logs, LogIndex last) {
  while (gives_grace_ && index_ < last) {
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
  const auto slow = slow_steps_and_entries_.find(term);
  const Duration slow_work = slow == slow_steps_and_entries_.end()
                                 ? Duration{}
                                 : slow->second.first + slow->second.second + heartbeat_;
  if (command.outage > std::max(outage, slow_work))
    findings_->violated(
        oracle::kLeaseGrace,
        fmt::format("entry {} extends leases for an outage of {} us; the log shows one of {} us",
                    index_.value, command.outage.ns / 1000, outage.ns / 1000));
  for (auto& [claim, holder] : holders_) {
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
  if (!gives_grace_) return;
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
    holder->second.ends = std::max(holder->second.ends, locked->lock.ends);
  }
}

}  // namespace pawl::sim
