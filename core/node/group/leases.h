#pragma once
// Renews and expires leases on the leader. Expiry is a log entry, so every replica frees a lock at the same
// index. Most renewals need no entry (lease_book.h).

#include <cstdint>
#include <optional>

#include "core/node/group/disk_watch.h"
#include "core/node/group/lease_book.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class Leases {
 public:
  /// Catches up with the term and the applied index. Call in every step, before admission.
  void refresh(const StepContext& ctx);
  /// Proposes entries if leases have expired or the cluster time is due to be logged.
  void expire(const DiskWatch& disk, StepContext& ctx);
  /// When expire() next has work; may be in the past, or kNever.
  Instant next_expiry(const DiskWatch& disk, const StepContext& ctx) const;

  /// The claim to renew, if it holds its lock and no in-flight entry ends it. Valid until the next entry is
  /// applied.
  const machine::Lock* find_holder(const machine::LockRenew& renew, const StepContext& ctx) const;
  /// Records the renewal and returns true if the log already covers it, so that it needs no entry.
  bool renew_in_memory(const machine::Request& request, const machine::Lock& holder, const StepContext& ctx);
  /// Tracks a request that goes into the next entry, and marks a renewal as generous. `holder` is the result
  /// of find_holder().
  void prepare_for_log(machine::Request& request, const machine::Lock* holder, const StepContext& ctx);

  /// Runs a query on the applied state and fills in the remaining lease time.
  machine::Outcome evaluate(const machine::Query& query, const StepContext& ctx) const;
  std::uint64_t count() const { return book_.count(); }

 private:
  bool can_propose(const DiskWatch& disk, const StepContext& ctx) const;
  /// How many entries it takes to end the leases that are over in the log and that no entry in flight will
  /// end, if that is more than one. The caller must propose them.
  std::uint64_t take_backlog(const StepContext& ctx);
  /// Returns false if there is no reason for an entry.
  bool propose_expiries(bool has_backlog, StepContext& ctx);
  /// The earliest logged expiry, unless an in-flight entry already covers it.
  static std::optional<ClusterTime> next_end_in_log(const StepContext& ctx);
  /// When to log the time although no lease ends: at once after an outage, and otherwise not while the
  /// log waits for the last such entry.
  static std::optional<ClusterTime> next_checkpoint(const StepContext& ctx);

  LeaseBook book_;
  /// The entries up to `index` end the leases up to `last`. `has_more`: others after it are over too.
  struct Backlog {
    Term term{};
    LogIndex index{};
    machine::LockTable::End last{};
    bool has_more = false;
  } backlog_;
};

}  // namespace pawl::node
