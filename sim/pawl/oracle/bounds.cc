#include "sim/pawl/oracle/bounds.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/tunable.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/store/branches.h"

namespace pawl::sim {
namespace {

/// What a request takes in the log, as limits count it.
std::uint64_t bytes_of(const machine::Request& request) {
  const std::uint64_t key_bytes = request.key ? request.key->size() : 0;
  const auto* transaction = std::get_if<machine::Transaction>(&request.operation);
  if (transaction == nullptr) return 64 + machine::sequence_name(request.operation).size() + key_bytes;
  std::uint64_t bytes = 32 + key_bytes;
  const auto name_bytes = [](const auto& it) { return it.name.size(); };
  for (const machine::Condition& condition : transaction->conditions)
    bytes += 32 + std::visit(name_bytes, condition);
  for (const auto steps : model::branches_of(*transaction)) {
    for (const machine::Step& step : steps) {
      if (const auto* on_keys = std::get_if<machine::StoreOperation>(&step)) {
        bytes += 12 + encoded_size(*on_keys->step);
        continue;
      }
      const bool has_parameters = std::holds_alternative<machine::SequenceCreate>(step) ||
                                  std::holds_alternative<machine::SequenceAlter>(step);
      bytes += (has_parameters ? 64 : 32) + std::visit(name_bytes, step);
    }
  }
  return bytes;
}

/// No log may begin where its node stood by, but a hollow one: it is cut when it can be behind that.
bool holds_a_time_of_standing_by(const raft::Raft& raft, LogIndex needless) {
  const raft::Status status = raft.status();
  for (LogIndex at = status.base.index.next(); at <= std::min(needless, status.last); at = at.next())
    if (const auto& members = raft.entry_at(at)->members;
        members && members->is_bystander(raft.options().self))
      return true;
  return false;
}

/// A full disk still completes transactions and serves reads.
bool adds_no_data(const Command& command) {
  return !command.requests.empty() && std::ranges::all_of(command.requests, [](const machine::Request& it) {
    return commit::releases_holds(it) || commit::only_reads(it);
  });
}

/// What a node may keep beyond its limits: the messages that complete transactions, and clients whose
/// requests are already in the replicated queue.
node::Resources exempt_from_limits(const NodeStep& step) {
  node::Resources exempt{.waiting_requests = step.status.store.queued};
  for (LogIndex at = step.status.applied.next(); at <= step.status.raft.last; at = at.next()) {
    const raft::Entry* entry = step.machine.raft().entry_at(at);
    if (entry == nullptr || entry->command == nullptr) continue;
    for (const machine::Request& request : entry->command->requests)
      if (commit::releases_holds(request))
        exempt += {.waiting_requests = 1, .waiting_bytes = machine::size_bytes(request)};
  }
  return exempt;
}

}  // namespace

void Bounds::stepped(const NodeStep& step, const DiskImage& disk) {
  if (step.persist != nullptr) {
    for (const raft::Entry& entry : step.persist->log.append)
      largest_entry_bytes_ = std::max(largest_entry_bytes_, entry.bytes);
  }
  check_memory(step);
  check_limit(step, disk);
  if (step.wake_at <= step.now)
    findings_->violated(
        oracle::kBounds,
        fmt::format("node {} is in a busy loop: it set a timer that has already expired", step.node.value));
  if (step.status.raft.role != raft::Role::Leader) return;
  check_entries(step);
  check_under_way(step);
  check_log(step, disk);
}

void Bounds::check_memory(const NodeStep& step) const {
  const node::Status& status = step.status;
  // Finding the exemptions reads the log, and most steps need none.
  const bool is_within = status.waiting_requests <= options_.waiting_count_max &&
                         status.waiting_bytes <= options_.waiting_bytes_max;
  const node::Resources exempt = is_within ? node::Resources{} : exempt_from_limits(step);
  at_most(step, "pending requests and queries", status.waiting_requests - status.forwarded_waiting,
          options_.waiting_count_max + exempt.waiting_requests);
  at_most(step, "bytes of pending requests", status.waiting_bytes,
          options_.waiting_bytes_max + exempt.waiting_bytes);
  at_most(step, "pending forwarded requests", status.forwarded_waiting, options_.waiting_count_max);
  at_most(step, "bytes of pending forwarded requests", status.forwarded_bytes, options_.waiting_bytes_max);
  at_most(step, "forwarded request IDs kept for one sender", status.forwarded_ids,
          options_.forwarded_ids_max);
  const machine::AnsweredRequests& answered = step.machine.machine().answered();
  at_most(step, "idempotency records", answered.timed_count(), 2 * options_.retention.timed_max);
  at_most(step, "idempotency records with free-form keys", answered.free_form_count(),
          3 * options_.retention.free_form_max);
}

void Bounds::check_entries(const NodeStep& step) const {
  if (step.persist == nullptr) return;
  for (const raft::Entry& entry : step.persist->log.append) {
    if (entry.command == nullptr) continue;
    if (step.status.disk_is_full && entry.term == step.status.raft.term && !adds_no_data(*entry.command))
      findings_->violated(oracle::kBounds,
                          fmt::format("node {} accepted a write although its disk is full", step.node.value));
    const machine::RequestBatch& requests = entry.command->requests;
    at_most(step, "requests in one entry", requests.size(), options_.entry_requests_max);
    // Expiries are bounded by their number.
    const auto* release = requests.others().empty()
                              ? nullptr
                              : std::get_if<machine::LockRelease>(&requests.others()[0].operation);
    const bool has_expiries = release != nullptr && release->is_over;
    if (has_expiries)
      at_most(step, "expiries in one entry", requests.size(),
              tunable::value_of("limit.lease-expiries-per-entry"));
    if (requests.size() == 1 || has_expiries) continue;
    std::uint64_t bytes = 0;
    for (const machine::Request& request : requests) bytes += bytes_of(request);
    at_most(step, "bytes in one entry", bytes, options_.entry_bytes_max);
  }
}

void Bounds::check_under_way(const NodeStep& step) const {
  const raft::Options& options = options_.raft;
  // As long as less than the bound is under way, one more message goes.
  const machine::RequestLimits& limits = options_.request_limits;
  const std::uint64_t request_max =
      std::max(64 + limits.name_bytes_max, limits.transaction_bytes_max) + limits.key_bytes_max;
  const std::uint64_t entry_max = std::max(options_.entry_bytes_max, request_max);
  const std::uint64_t most = options.inflight_bytes_max + std::max(options.append_bytes_max, entry_max);
  for (const raft::Progress& follower : step.machine.raft().followers()) {
    if (follower.mode() != raft::Progress::Mode::Replicate) continue;
    // An entry with more in it was objected to when it was written. So few need not be counted.
    if ((follower.next().value - follower.match().value) * entry_max <= most) continue;
    std::uint64_t bytes = 0;
    for (LogIndex at = follower.match().next(); at < follower.next(); at = at.next()) {
      const raft::Entry* entry = step.machine.raft().entry_at(at);
      if (entry != nullptr && entry->command != nullptr)
        for (const machine::Request& request : entry->command->requests) bytes += bytes_of(request);
      if (bytes > most) break;
    }
    // Words are made for what is wrong alone: this is looked at after every step of a leader.
    if (bytes > most)
      at_most(step, fmt::format("bytes in flight to node {}", follower.node().value), bytes, most);
  }
}

/// What every member holds durably, and the leader's own disk has applied, is dropped but for the entries
/// that are kept on purpose; in steps of a quarter of them.
void Bounds::check_log(const NodeStep& step, const DiskImage& disk) const {
  const std::uint64_t kept = options_.raft.compaction_keep;
  const LogIndex base = step.status.raft.base.index;
  if (has_archiver_ || disk.applied() <= base.plus(kept + kept / 4)) return;
  // A new leader knows of nobody yet, of itself either, until its first entry is on its disk.
  const raft::Raft& raft = step.machine.raft();
  const auto newest = raft.term_at(step.status.raft.durable);
  if (newest && *newest < step.status.raft.term) return;
  LogIndex needless = std::min(step.status.raft.durable, disk.applied());
  for (const raft::Progress& follower : raft.followers()) needless = std::min(needless, follower.match());
  if (needless <= base.plus(kept + kept / 4) || holds_a_time_of_standing_by(raft, needless)) return;
  object(step, "log entries that no node needs", needless.value - base.value, kept + kept / 4);
}

/// Whoever is away: what a node itself needs no more goes as soon as its log is longer than it may be.
void Bounds::check_limit(const NodeStep& step, const DiskImage& disk) const {
  const raft::Status& raft = step.status.raft;
  const LogIndex needless = std::min(raft.durable, disk.applied());
  if (needless <= raft.base.index) return;
  // More is kept for who takes a state, but nothing that even that one does not need.
  const bool spares = std::ranges::any_of(step.machine.raft().followers(), [&](const raft::Progress& it) {
    return it.spared_until > step.now && it.needs_after() == raft.base.index;
  });
  const auto check = [&](std::string_view what, std::uint64_t is, std::uint64_t most) {
    if (spares) most *= options_.raft.spared_logs;
    if (is > most && !holds_a_time_of_standing_by(step.machine.raft(), needless))
      object(step, what, is, most);
  };
  const std::uint64_t length = raft.last.value - raft.base.index.value;
  check("entries in a log that could be compacted", length, options_.raft.log_entries_max);
  if (length * largest_entry_bytes_ <= options_.raft.log_bytes_max) return;
  // A log that nobody cuts stays too long. So each entry is counted some sixteen times, however many there
  // are.
  const bool has_grown = step.persist != nullptr && !step.persist->log.append.empty();
  if (!has_grown || raft.last.value % (length / 16 + 1) != 0) return;
  std::uint64_t bytes = 0;
  for (LogIndex at = raft.base.index.next(); at <= raft.last; at = at.next())
    bytes += step.machine.raft().entry_at(at)->bytes;
  check("bytes in a log that could be compacted", bytes, options_.raft.log_bytes_max);
}

void Bounds::object(const NodeStep& step, std::string_view what, std::uint64_t is, std::uint64_t most) const {
  findings_->violated(oracle::kBounds,
                      fmt::format("node {}: {}: {}, the limit is {}", step.node.value, what, is, most));
}

}  // namespace pawl::sim
