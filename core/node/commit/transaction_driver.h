#pragma once
// Drives one transaction across groups through two-phase commit, on the node that received it. Nothing here
// is durable: if the node dies, the participants settle the transaction with its home group.

#include <cstdint>
#include <optional>

#include "core/node/commit/task.h"
#include "core/node/commit/transaction_plan.h"
#include "core/node/group/options.h"

namespace pawl::node {

class TransactionDriver {
 public:
  /// `owner` is unique within this process.
  TransactionDriver(machine::Request request, const Options& options, std::uint64_t owner,
                    const RangeCache& cache);
  TransactionDriver(const commit::RangeTransfer& transfer, const Options& options, std::uint64_t owner);

  const machine::Request& request() const { return request_; }
  void start(TaskOutput& out) { prepare_missing(out); }
  void on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out);
  /// The transaction aborts unless its decision is already on its way.
  void on_deadline();

 private:
  void prepare(GroupId group, bool wait, TaskOutput& out);
  void prepare_missing(TaskOutput& out);
  void on_votes(TaskOutput& out);
  void decide(machine::Outcome outcome, bool may_record, TaskOutput& out);
  void on_decision(machine::Outcome outcome, TaskOutput& out);
  void abandon(machine::Outcome response, TaskOutput& out) const;
  std::uint64_t commit_timestamp() const;

  machine::Request request_;
  TransactionPlan plan_;
  commit::Abandon identity_;
  /// It decides, and keeps the idempotency record.
  GroupId home_;
  std::uint64_t record_bytes_max_;
  TransactionPlan::Votes votes_;
  std::size_t outstanding_ = 0;
  /// The lowest group that voted busy in this round.
  std::optional<GroupId> busy_;
  std::optional<Error> failure_;
  /// The response, once the decision has been sent.
  std::optional<machine::Outcome> proposed_;
};

}  // namespace pawl::node
