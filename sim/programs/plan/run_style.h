#pragma once
// The kinds of run among which the seeds of real servers choose. Some bugs need concurrency that faults would
// only disturb, and some need one fault that outlasts a failure detector.

#include <cstdint>
#include <string_view>

#include "sim/programs/host/thread_choices.h"
#include "sim/programs/plan/cluster.h"
#include "sim/run/needs.h"

namespace pawl::sim::external {

/// An outage begins within this time, and the run goes on for so long after it.
inline constexpr Duration kTimeBeforeOutage = milliseconds(2'500);
inline constexpr Duration kTimeAfterOutage = seconds(3);

struct RunStyle {
  enum class Kind : std::uint8_t { Storm, Calm, Outage };
  Kind kind = Kind::Storm;
  /// Set if the scenario has several kinds.
  bool is_drawn = false;
  /// The servers' disks are synced once the drivers start, and no fault strikes before that.
  bool is_synced = false;
  /// Only of a storm: each fault waits until the service has got over the last one.
  bool is_paced = false;
  /// How often threads stall during the faults.
  StallRate stalls{};
  /// Only of Kind::Outage.
  Duration outage{};
  /// What the minimiser has left of the run.
  Needs needs{};
  /// The network loses or delays messages, or threads stall. Such faults are not recorded one by one.
  bool has_background_faults = false;
  /// Whether each member is stopped in turn after the recovery. A trial is the run without faults that shows
  /// whether the servers bear that at all.
  enum class MemberStops : std::uint8_t { None, Trial, Judged } member_stops = MemberStops::None;

  /// This is the run without faults that shows which Compose services end by themselves.
  bool is_trial_of_endings = false;

  /// For the summary.
  std::string_view name() const;
};

/// Also gives the plan the faults and the times of that kind. Quiet choices make a storm as the plan has it.
RunStyle draw_style(const Cluster& cluster, PlainPlan& plan, Stream& choices);

}  // namespace pawl::sim::external
