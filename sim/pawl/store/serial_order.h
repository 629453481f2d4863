#pragma once
// Merges the committed logs of all groups into one serial order and runs it on the model. A request within a
// group takes its place when it executes, and a transaction across groups when its Decide commits. Both
// moments lie between request and response, so agreement with the model proves strict serializability.

#include <set>

#include "core/machine/commit/messages.h"
#include "core/machine/store/version.h"
#include "core/node/commit/task.h"
#include "core/node/group/options.h"
#include "sim/pawl/oracle/committed_entry.h"
#include "sim/pawl/store/execution.h"
#include "sim/pawl/store/idempotency_records.h"
#include "sim/pawl/store/progress.h"
#include "sim/pawl/store/replay.h"
#include "sim/pawl/store/write_checks.h"

namespace pawl::sim {

class SerialOrder {
 public:
  /// A coordinator's boot ID and its number for one attempt.
  using AttemptId = std::pair<std::uint64_t, std::uint64_t>;
  using LockObserver = std::function<void(const CommittedEntry&)>;

  SerialOrder(const node::Options& options, const Beginning& beginning, WriteChecks& writes,
              Findings& findings);

  /// Stays the same when the coordinator retries at another owner of a range.
  static AttemptId attempt_of(const auto& message) {
    return {message.boot_id, message.owner % node::kOwnerStride};
  }
  bool knows(AttemptId attempt) const { return coordinated_.contains(attempt); }
  void coordinates(AttemptId attempt, machine::Request request) {
    coordinated_.emplace(attempt, std::move(request));
  }
  /// The group's next entry has been committed.
  void apply(GroupId group, const Command* command, const LockObserver& observe);
  /// Describes something that an idle cluster must still finish; empty if there is nothing.
  std::string unfinished_work() const;

  model::ClusterState& state() { return state_; }
  const model::ClusterState& state() const { return state_; }
  const GroupReplay& replay(GroupId group) const { return replays_[group.value]; }
  std::uint64_t commits_across_groups() const { return commits_across_groups_; }

 private:
  using Executed = GroupReplay::Executed;
  struct Prepared {
    model::Moment moment{};
    commit::Prepare prepare{};
    commit::Vote vote{};
  };

  // serial_order.cc
  void execute(const Executed& done);
  void execute_in_group(const Executed& done);
  void decide(const commit::Decide& decision);
  /// Reports a decision whose parts or request the logs have not shown.
  bool is_prepared(std::span<const commit::HoldId> holds) const;
  std::uint64_t timestamp_of(const std::string& name, const auto& answer) const;
  void commit(model::Execution& execution, const machine::Request* request);
  bool has_ended(const std::optional<machine::Guard>& guard) const;
  model::Moment moment() const;

  // retries.cc
  /// Checks a request whose idempotency key keeps it from running. False if it must run.
  bool is_settled_by_key(const Executed& done);
  /// The request has run, and has not lost its guard for good.
  void remember(const machine::Request& request, const machine::Outcome& outcome);
  void follow_record(const commit::Decide& decision, const commit::Decided& decided);

  // range_moves.cc
  /// A split, merge or move command, which changes no key.
  static bool is_range_command(const machine::Request& request);
  void check_range_command(const Executed& done);
  bool is_range_result_allowed(const machine::Request& request, const machine::Outcome& outcome);
  void move_range(const commit::RangeTransfer& transfer, std::span<const commit::HoldId> holds,
                  std::uint64_t timestamp);
  void check_arrivals(const GroupReplay::Step& step);
  void check_ranges_without_holds() const;

  // stored_state.cc
  /// The next version that the group has stored beyond those of the model; null if there is none.
  const store::Version* next_stored(const model::KeyName& name) const;
  bool is_due(const model::KeyWrite& write) const;
  void extend_leases();
  void expire_locks();
  bool is_upcoming_write(std::uint64_t timestamp) const;
  void expire_keys(const GroupReplay::Step& step);
  void check_not_early(const model::KeyName& name, const model::Expiry& expiry) const;
  void check_version(const model::KeyName& name, const store::VersionPtr& version);
  void check_group_without_holds() const;
  void check_claims_without_holds() const;
  void check_stale_expiries() const;
  /// The changes in the history of all the group's spaces.
  std::uint64_t count_history() const;
  void check_history_size(std::uint64_t dropped_changes) const;
  void follow_erased_spaces();
  void follow_compactions(const std::set<std::string>& except);
  void check_compaction(const std::string& space);
  // stored_streams.cc
  void expire_batches();
  void check_streams_without_holds(ClusterTime now) const;
  void mismatch(std::string_view what, const model::KeyName& name) const;

  Findings* findings_;
  WriteChecks* writes_;
  model::ClusterState state_;
  std::vector<GroupReplay> replays_;
  std::vector<ProgressChecks> progress_;
  std::vector<model::IdempotencyRecords> records_;
  /// By group: the revision above which its new spaces start.
  std::map<GroupId, std::uint64_t> revision_floors_;
  std::map<AttemptId, machine::Request> coordinated_;
  /// By group and hold number.
  std::map<std::pair<std::uint64_t, std::uint64_t>, Prepared> prepared_;
  std::map<model::KeyName, std::vector<store::VersionPtr>> stored_;
  /// Keys that their new owner has yet to store, with the time that they have left.
  std::map<model::KeyName, std::optional<Duration>> in_transit_;
  /// By space: where ranges were split and not merged again.
  std::map<std::string, std::set<std::string>> splits_;
  std::uint64_t commits_across_groups_ = 0;
  // During apply().
  GroupId group_;
  LockObserver observe_locks_;
  /// The requests of the current step that the group has executed and the model has not.
  std::span<const Executed> upcoming_;
  /// In this entry, which expires only so many.
  std::uint64_t expired_claims_ = 0;
  std::uint64_t expired_keys_ = 0;
};

}  // namespace pawl::sim
