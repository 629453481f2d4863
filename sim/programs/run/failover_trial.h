#pragma once
// Measures how long a cluster takes to replace a member. It stops the leader, or else each member in turn,
// and waits until another server shows that it leads, or until each kind of call is answered again.

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {

struct RunParts;

/// Returns the servers that have another one to take over from them.
std::vector<std::uint32_t> replaceable_members(const Cluster& cluster);
/// Gives the plan the one fault that the trial uses, and the time that it may need.
void plan_failover_trial(PlainPlan& plan);

class FailoverTrial {
 public:
  explicit FailoverTrial(RunParts& run) : run_(run) {}

  /// Takes the next step while the drivers run. The run is given up once the trial is over.
  void advance();
  bool is_over() const { return is_over_; }
  /// The longest of the failovers that have shown.
  std::optional<Duration> result() const { return longest_; }

 private:
  bool stop_next_member();
  void watch_stop();

  RunParts& run_;
  SimTime next_stop_at_;
  /// This is kSimNever unless a member is stopped.
  SimTime stopped_at_ = kSimNever;
  /// The stopped member has shown that it leads, so its successor will do so too.
  bool awaits_leader_ = false;
  std::uint64_t failovers_before_ = 0;
  std::uint32_t stop_count_ = 0;
  std::uint32_t measured_count_ = 0;
  bool is_over_ = false;
  std::optional<Duration> longest_;
};

}  // namespace pawl::sim::external
