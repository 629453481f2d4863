#pragma once
// Runs the requests that involve several groups. Its tasks act as clients of the node's own groups, which
// forward to their leaders as usual.

#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/commit/commit_recovery.h"
#include "core/node/commit/incarnation_check.h"
#include "core/node/commit/snapshot_read.h"
#include "core/node/commit/transaction_driver.h"
#include "core/node/effects.h"
#include "core/node/group/status.h"
#include "core/node/ranges/range_balancer.h"
#include "core/node/ranges/range_read.h"

namespace pawl::node {

class Coordinator {
 public:
  /// The node passes these on after every call.
  struct Output {
    std::vector<std::pair<GroupId, FromClient>> requests;
    std::vector<ClientReply> replies;
  };

  /// Hosts never use these references.
  static bool owns(ClientRef client) { return (client.value & kOwnBits) == kOwnBits; }
  /// Whether a request for one group must come here all the same.
  static bool is_historical(const Ask& content);

  /// A transaction or an operation that could be a step of one, a backup's barrier, or a read of the store.
  void begin(FromClient input, const Options& options);
  void on_reply(ClientReply reply, const Options& options, Instant now);

  /// After each step of a group.
  void observe(GroupId group, bool leads, const machine::StateMachine& state);
  /// Once in a heartbeat interval. `state_of` gives a group's state.
  void tick(const std::function<const machine::StateMachine&(GroupId)>& state_of, const Liveness& liveness,
            const Options& options, Instant now);

  Output take_output() { return std::exchange(output_, {}); }
  std::uint64_t task_count() const { return tasks_.size(); }
  const CommitCounts& counts() const { return counts_; }

 private:
  static constexpr std::uint64_t kOwnBits = 0x8000'0000'00ff'ffffU;

  /// Who gets a task's response: a client, or the balancer of a group for a space.
  using BalancerJob = std::pair<GroupId, std::string>;
  struct Caller {
    std::variant<ClientRef, BalancerJob> who;
    Instant deadline = kNever;
    std::uint64_t owner = 0;
    /// The write to try again after a DirectoryLookup.
    std::optional<machine::Request> retry{};
    std::uint32_t lookups = 0;
    TransactionPlan::Settings settings{};
  };
  using Work = std::variant<TransactionDriver, SnapshotRead, RangeRead, RangeListing, DirectoryLookup,
                            SingleRequest, IncarnationCheck>;
  struct Task {
    Caller caller;
    Work work;
  };

  Work work_for(const machine::Query& query, std::uint64_t groups) const;
  /// The task gets the ID next_id().
  void start(Caller caller, Work work, const Options& options);
  std::uint64_t next_id() const { return last_id_ + 1; }
  void start_job(GroupId group, const RangeBalancer::Job& job, const Options& options);
  ClientRef send(GroupId group, Ask content);
  void perform(std::uint64_t task, TaskOutput out, const Options& options);
  void conclude(Task task, machine::Outcome response, const Options& options);
  void deliver(Delivery delivery);
  void on_delivered(Delivery delivery, const machine::Outcome& outcome);

  std::uint64_t last_id_ = 0;
  std::map<std::uint64_t, Task> tasks_;
  /// The task and group of each outstanding request.
  std::map<ClientRef, std::pair<std::uint64_t, GroupId>> requests_;
  std::map<ClientRef, Delivery> deliveries_;
  // Sent with the next tick.
  std::vector<Delivery> retries_;
  std::map<GroupId, commit::Forget> finished_;
  /// For the groups that this node leads and that have holds or decisions.
  std::map<GroupId, CommitRecovery> recoveries_;
  /// For the groups that this node leads and that have ranged spaces.
  std::map<GroupId, RangeBalancer> balancers_;
  RangeCache directories_;
  /// How many more transactions check their conditions first.
  int checks_left_ = 0;
  Output output_;
  CommitCounts counts_;
};

}  // namespace pawl::node
