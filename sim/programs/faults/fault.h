#pragma once
// A fault of a run has a kind, a target and a trigger. docs/internals/extending.md says how to add to each.

#include <cstdint>
#include <map>
#include <optional>
#include <variant>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/programs/plan/actions.h"
#include "sim/run/site_faults.h"
#include "sim/scenario/plan.h"

namespace pawl::sim::external {

/// The fault recurs by a timer. If the plan names types of message or signals, it then waits for one of them.
/// The world runs the timer and begins the fault, because it owns the clock, the links and the power.
struct TimerOrMessage {
  FaultPlan plan;
};

/// The fault recurs at sites of the disk or of requests, which it draws among those that the run passes.
struct DrawnSite {
  bool is_at_requests = false;
  Range every_ms;
  Range lasts_ms;
  /// When it next draws a site.
  SimTime draws_at = kSimNever;
  /// The sites that were passed since it last drew, in the order of their first visits, and each as often as
  /// its weight says.
  std::vector<std::uint32_t> candidates{};
  std::optional<std::uint32_t> site{};
  /// By host, how many sites of requests it has seen for the first time.
  std::map<std::uint32_t, std::uint64_t> new_site_counts{};
};

/// The fault strikes once, at one visit of one site.
struct GivenVisit {
  std::uint32_t site = 0;
  std::uint64_t visit = 1;
  /// A list of choices names it and gives its length. Otherwise at_site names it.
  bool is_from_choices = false;
};

/// The fault begins once, this long after the warm-up.
struct Moment {
  Duration after;
};

struct FaultTarget {
  /// The indexes of the hosts. If there are none, the fault takes any host that is not spared.
  std::vector<std::uint32_t> hosts{};
};

struct Fault {
  /// TimerOrMessage has a FaultKind, Moment has an action, and the other triggers have a SiteFaultKind.
  std::variant<FaultKind, SiteFaultKind, const OperatorAction*> kind;
  FaultTarget target;
  std::variant<TimerOrMessage, DrawnSite, GivenVisit, Moment> trigger;
  /// A fault that recurs stays Waiting.
  enum class Progress : std::uint8_t { Waiting, Begun, Over } progress = Progress::Waiting;
};

}  // namespace pawl::sim::external
