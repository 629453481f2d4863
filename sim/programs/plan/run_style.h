#pragma once
// The kinds of run among which the seeds of real servers choose. Some bugs need concurrency that faults would
// only disturb, some need one fault that outlasts a failure detector, and some need a fault in the middle of
// a failover.

#include <cstdint>
#include <optional>
#include <string_view>

#include "sim/programs/host/thread_choices.h"
#include "sim/programs/plan/cluster.h"
#include "sim/programs/plan/outages.h"
#include "sim/run/needs.h"

namespace pawl::sim::external {

struct RunStyle {
  enum class Kind : std::uint8_t { Storm, Calm, Outage, Rules };
  Kind kind = Kind::Storm;
  /// Set if the scenario has several kinds.
  bool is_drawn = false;
  /// The servers' disks are synced once the drivers start, and no fault strikes before that.
  bool is_synced = false;
  /// Only of a storm: each fault waits until the service has got over the last one.
  bool is_paced = false;
  /// How often threads stall during the faults.
  StallRate stalls{};
  /// The length of the outage, or the longest that a fault of a run with rules may have.
  Duration outage{};
  /// This is set if the outage is one of planned_outages().
  std::optional<PlannedOutage> planned_outage{};
  /// How the pace of a workload follows the faults, unless the scenario has set it.
  enum class Load : std::uint8_t { Dense, AroundFaults, WithSilences } load = Load::Dense;

  // These are only for a run with rules.
  /// The measured time of a failover. It is empty if none has shown.
  std::optional<Duration> failover{};
  /// The lengths of the faults are multiples of this.
  Duration scale{};
  /// If this is set, an outage ends so long after another server has shown that it leads.
  std::optional<Range> outage_after_failover_ms{};
  /// Sites of the disk and of requests are signals too, which takes time.
  bool watches_sites = false;
  /// Half of the clients read from a server while it is cut off or stopped.
  bool calls_struck_host = false;
  bool has_burst = false;

  /// What the minimiser has left of the run.
  Needs needs{};
  /// The network loses or delays messages, or threads stall. Such faults are not recorded one by one.
  bool has_background_faults = false;
  /// Whether each member is stopped in turn after the recovery. A trial is the run without faults that shows
  /// whether the servers bear that at all.
  enum class MemberStops : std::uint8_t { None, Trial, Judged } member_stops = MemberStops::None;

  /// This is the run without faults that shows which Compose services end by themselves.
  bool is_trial_of_endings = false;
  /// This is the run that measures the time of a failover.
  bool is_trial_of_failovers = false;

  /// For the summary.
  std::string_view name() const;
};

/// The label of the choice that holds RunStyle::failover.
inline constexpr const char* kFailoverChoice = "run.failover_ms";

/// Returns the kind that draw_style() will give this seed. `list` may be null.
RunStyle::Kind kind_of_seed(const Cluster& cluster, std::uint64_t seed, const ChoiceList* list);
/// So many seeds have all of planned_outages(), and their share of the other kinds of run.
std::uint64_t default_run_count(const Cluster& cluster);

struct StyleSource {
  const Cluster& cluster;
  std::uint64_t seed = 0;
  /// As RunStyle::failover.
  std::optional<Duration> failover{};
};
/// Also gives the plan the faults and the times of that kind. Quiet choices make a storm as the plan has it.
RunStyle draw_style(const StyleSource& source, PlainPlan& plan, Stream& choices);

}  // namespace pawl::sim::external
