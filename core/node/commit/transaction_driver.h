#pragma once
// Drives one transaction across groups through two-phase commit, on the node that received it. Nothing here
// is durable: if the node dies, the participants settle the transaction with its home group. A transaction
// that only reads first tries to do without holds: it reads every group, and then checks that none has
// changed.

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "core/node/commit/task.h"
#include "core/node/commit/transaction_plan.h"
#include "core/node/group/options.h"

namespace pawl::node {

class TransactionDriver {
 public:
  /// `owner` is unique within this process. A Prepare as the request asks for its part to hold every group
  /// whole.
  TransactionDriver(machine::Request request, const Options& options, std::uint64_t owner,
                    const RangeCache& cache, TransactionPlan::Settings settings);
  TransactionDriver(const commit::RangeTransfer& transfer, const Options& options, std::uint64_t owner);

  const machine::Request& request() const { return request_; }
  /// After the response: if set, that response is void, and the request must run again with these settings.
  const std::optional<TransactionPlan::Settings>& next_attempt() const { return next_attempt_; }
  bool may_be_refused() const { return plan_.may_be_refused(); }
  /// Whether a group has refused one of the conditions.
  bool is_doomed() const { return is_doomed_; }
  /// If the response is a stored one: what this attempt would have returned instead. Otherwise null.
  const machine::Outcome* unused_result() const { return is_replay_ && proposed_ ? &*proposed_ : nullptr; }
  void start(TaskOutput& out);
  void on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out);
  /// The transaction aborts unless its decision is already on its way.
  void on_deadline();

 private:
  enum class Phase : std::uint8_t { Direct, Checking, Reading, Rereading, Preparing, PreparingAgain };

  void probe(Phase phase, TaskOutput& out);
  void on_probes(TaskOutput& out);
  void conclude_reading(TaskOutput& out);
  void refuse(TaskOutput& out);
  void run_again(TransactionPlan::Settings settings, TaskOutput& out);
  void prepare(GroupId group, bool wait, TaskOutput& out);
  void prepare_missing(TaskOutput& out);
  void on_votes(TaskOutput& out);
  void decide(machine::Outcome outcome, bool may_record, TaskOutput& out);
  void on_decision(machine::Outcome outcome, TaskOutput& out);
  void abandon(machine::Outcome response, TaskOutput& out);
  std::uint64_t commit_timestamp() const;

  machine::Request request_;
  TransactionPlan plan_;
  commit::Abandon identity_;
  /// It decides, and keeps the idempotency record.
  GroupId home_;
  std::uint64_t record_bytes_max_;
  TransactionPlan::Settings settings_;
  Phase phase_ = Phase::Preparing;
  /// The groups in which it may have a hold or a queued Prepare.
  std::set<GroupId> engaged_;
  std::optional<TransactionPlan::Settings> next_attempt_;
  bool is_doomed_ = false;
  bool is_replay_ = false;
  std::uint32_t read_attempts_ = 1;
  /// The highest clock that the Probes have seen.
  std::uint64_t read_timestamp_ = 0;
  TransactionPlan::Votes votes_;
  std::size_t outstanding_ = 0;
  /// The lowest group that voted busy in this round.
  std::optional<GroupId> busy_;
  std::optional<Error> failure_;
  /// The response, once the decision has been sent.
  std::optional<machine::Outcome> proposed_;
};

}  // namespace pawl::node
