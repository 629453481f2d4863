#pragma once
// Draws the plan of one run of real programs, and builds its parts.

#include <array>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "sim/programs/roles/workload_run.h"
#include "sim/programs/run/run_parts.h"
#include "sim/scenario/plain_scenario.h"

namespace pawl::sim::external {

/// The names that `aim_at` takes for real programs, in the order of their numbers.
inline constexpr std::array<std::string_view, 4> kProgramAims{"reply", "sync", kSiteAim, kRequestAim};

/// The world keeps this for the length of the run.
struct ProgramPlan : PlainPlan {
  /// It is set if this run has other hosts than its scenario.
  std::shared_ptr<const Cluster> own_cluster{};
  std::shared_ptr<RunParts> run{};
  /// It is null if the drivers have no workload.
  std::shared_ptr<WorkloadRun> workload{};
  /// The hosts that have one of Cluster::started_disks begin with it.
  bool has_started_disks = false;
  /// How many hosts have been given their first disk.
  mutable std::size_t first_disk_count = 0;
};

struct RunSource {
  const PlainScenario& scenario;
  const Cluster& cluster;
  const RunSettings& settings;
  /// Each run leaves the directories of its hosts to the next on the same thread, which only saves time.
  std::map<std::string, SpareDirectory>& directories;
  /// These two are as in RunHolds::Source.
  Coverage* coverage = nullptr;
  const RunHolds::Script* script = nullptr;
  RunStyle::MemberStops member_stops = RunStyle::MemberStops::None;
  /// As ServiceEndings::servers.
  const std::set<std::uint32_t>* ending_services = nullptr;
  bool is_trial_of_endings = false;
  /// As RunStyle::failover.
  std::optional<Duration> failover{};
  /// This is set only for the trial of failovers, whose result is cached while these inputs stay the same.
  PathObserver* inputs_of_failover_trial = nullptr;

  bool is_trial() const {
    return member_stops == RunStyle::MemberStops::Trial || is_trial_of_endings ||
           inputs_of_failover_trial != nullptr;
  }
};

/// Whether this run stops each member in turn if the servers bear that.
bool wants_member_stops(const Cluster& cluster, const RunSettings& settings);

/// Whether this run needs RunSource::failover.
bool wants_failover_time(const Cluster& cluster, const RunSettings& settings);

ProgramPlan draw_plan(const RunSource& source, Stream& choices);

}  // namespace pawl::sim::external
