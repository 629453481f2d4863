#include "sim/pawl/oracle/claims_kept.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// So many claims that are over end with every entry; the next one goes on.
constexpr std::uint64_t kEndedAtOnce = 16;

/// How long a renewal for that lease may go on in the log.
Duration in_log(Duration lease) { return machine::with_drift(lease) * 2; }

/// How many claims were asked for in the entries between the two, which were applied in this step.
std::uint64_t asked_between(const NodeStep& step, LogIndex before, LogIndex last) {
  std::uint64_t count = 0;
  for (LogIndex at = before.next(); at < last; at = at.next()) {
    const raft::Entry* entry = step.machine.raft().entry_at(at);
    if (entry == nullptr || entry->command == nullptr) continue;
    for (const machine::Request& request : entry->command->requests)
      count += std::holds_alternative<machine::LockAcquire>(request.operation) ? 1 : 0;
  }
  return count;
}

/// Whether all that was applied in this step are Raft's own entries, as a new leader's first: those end
/// nothing.
bool has_no_command(const NodeStep& step, LogIndex before) {
  for (LogIndex at = before.next(); at <= step.status.applied; at = at.next()) {
    const raft::Entry* entry = step.machine.raft().entry_at(at);
    if (entry == nullptr || entry->command != nullptr) return false;
  }
  return true;
}

/// How many claims can have begun and ended within this step, of which `stayed` new ones are left.
std::uint64_t unseen_max(const NodeStep& step, LogIndex before, std::uint64_t stayed) {
  const LogIndex last = step.status.applied;
  const std::uint64_t asked = asked_between(step, before, last.next());
  return std::min(asked_between(step, before, last), asked - std::min(asked, stayed));
}

}  // namespace

void ClaimsKept::stepped(const NodeStep& step) {
  const raft::Status& raft = step.status.raft;
  if (raft.role != raft::Role::Leader) return;
  Leader& leader = leaders_[step.node.value];
  // A leader does not look at its leases while an entry is paused.
  for (auto& [at, count] : leader.ended)
    if (step.status.is_applying || at == kNever) at = step.status.is_applying ? kNever : step.now;
  const bool is_first = leader.life != step.life || leader.term != raft.term;
  if (step.status.is_applying) {
    if (!is_first) note_entries(step, leader);
    // After slow work a claim can enter the book now, and be gone when the entry is complete.
    std::vector<machine::Row> rows;
    if (!is_first) step.machine.machine().locks().append_rows(rows);
    for (const machine::Row& row : rows) {
      const auto& claim = std::get<machine::Lock>(row);
      leader.claims.insert({claim.name, claim.token});
      leader.longest = std::max(leader.longest, in_log(claim.lease));
    }
    return;
  }
  if (is_first) leader = {.life = step.life, .term = raft.term};
  note_entries(step, leader);
  if (is_first || leader.applied != step.status.applied) count(step, leader, is_first);
  check_book(step, leader);
}

void ClaimsKept::note_entries(const NodeStep& step, Leader& leader) {
  if (step.persist == nullptr) return;
  for (const raft::Entry& entry : step.persist->log.append) {
    if (entry.command == nullptr) continue;
    Expiries expiries{entry.index, entry.command->now + entry.command->rules.queue_time};
    for (const machine::Request& request : entry.command->requests.others()) {
      // A renewal may be promised the longer lease that it asks for, even if it is never applied.
      if (const auto* renew = std::get_if<machine::LockRenew>(&request.operation))
        leader.longest = std::max(leader.longest, in_log(renew->lease));
      const auto* release = std::get_if<machine::LockRelease>(&request.operation);
      expiries.count += release != nullptr && release->is_over ? 1 : 0;
    }
    if (expiries.count > 0) leader.expiries.push_back(expiries);
  }
}

/// Looks at all claims after entries were applied.
void ClaimsKept::count(const NodeStep& step, Leader& leader, bool is_first) {
  const LogIndex before = std::exchange(leader.applied, step.status.applied);
  const machine::LockTable& locks = step.machine.machine().locks();
  if (locks.count() == 0 && leader.claims.empty()) return;
  std::vector<machine::Row> rows;
  locks.append_rows(rows);
  std::set<machine::LockRowKey> claims;
  const machine::Lock* late = nullptr;
  for (const machine::Row& row : rows) {
    const auto& claim = std::get<machine::Lock>(row);
    claims.insert({claim.name, claim.token});
    leader.longest = std::max(leader.longest, in_log(claim.lease));
    // A renewal for less does not cut short what an earlier one said.
    if (claim.ends != machine::kNoEnd)
      leader.longest = std::max(leader.longest, machine::with_drift(claim.ends - step.status.applied_time));
    // StoreOracle checks the leases that a prepared transaction keeps alive.
    if (claim.ends <= step.status.applied_time && step.status.store.holds == 0) late = &claim;
    if (claim.ends == machine::kNoEnd && !locks.is_holder({.name = claim.name, .token = claim.token}))
      findings_->violated(oracle::kBounds, fmt::format("node {}: waiter {} for lock {} has no expiry",
                                                       step.node.value, claim.token, claim.name));
  }
  const auto is_gone = [&](const machine::LockRowKey& claim) { return !claims.contains(claim); };
  const auto ended = static_cast<std::uint64_t>(std::ranges::count_if(leader.claims, is_gone));
  if (ended > 0) leader.ended.emplace_back(step.now, ended);
  // What began and ended within this step was never seen here, and counts towards an entry's share, too.
  const std::uint64_t stayed = claims.size() + ended - leader.claims.size();
  if (late != nullptr && !is_first && !has_no_command(step, before) &&
      ended + unseen_max(step, before, stayed) < kEndedAtOnce)
    findings_->violated(oracle::kBounds,
                        fmt::format("node {}: token {} of lock {} has expired but was not removed",
                                    step.node.value, late->token, late->name));
  leader.claims = std::move(claims);
}

/// What was given back stays in the book until its lease would have been over in the log. What the leader has
/// ended stays until no request up to that entry can still wait for a transaction, by the log's own times.
void ClaimsKept::check_book(const NodeStep& step, Leader& leader) const {
  while (!leader.expiries.empty() && leader.expiries.front().index <= step.status.applied &&
         leader.expiries.front().deadline <= step.status.applied_time)
    leader.expiries.pop_front();
  // Meanwhile nobody looks into the book.
  if (step.status.disk_is_full || step.status.raft.is_handing_over) return;
  if (step.status.booked_leases <= leader.claims.size()) return;
  while (!leader.ended.empty() && leader.ended.front().first + leader.longest < step.now)
    leader.ended.pop_front();
  std::uint64_t most = leader.claims.size();
  for (const Expiries& it : leader.expiries) most += it.count;
  for (const auto& [at, count] : leader.ended) most += count;
  if (step.status.booked_leases > most)
    findings_->violated(oracle::kBounds, fmt::format("node {} tracks {} leases, but at most {} can be active",
                                                     step.node.value, step.status.booked_leases, most));
}

}  // namespace pawl::sim
