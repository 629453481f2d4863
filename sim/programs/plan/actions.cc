#include "sim/programs/plan/actions.h"

#include <algorithm>
#include <set>

namespace pawl::sim::external {
namespace {

void draw_times(std::span<const OperatorAction> actions, Duration length, bool is_storm, Stream& choices,
                std::vector<PlannedAction>& plan) {
  std::vector<std::size_t> in_order;
  std::vector<Duration> times;
  for (const OperatorAction& action : actions) {
    if (action.runs_percent < 100 &&
        !choices.chance("has_action", std::uint64_t{action.runs_percent} * 10'000))
      continue;
    if (action.every_ms) {
      const auto draw_wait = [&, range = *action.every_ms] {
        return choices.millis("action.every", range, Quiet::Most);
      };
      for (Duration at = draw_wait(); is_storm && at < length; at = at + draw_wait())
        plan.push_back({.action = &action, .at = at});
      continue;
    }
    if (!action.at) {
      in_order.push_back(plan.size());
      times.push_back(choices.millis("action.at", {0, length.ns / milliseconds(1).ns}, Quiet::Least));
    }
    plan.push_back({.action = &action, .at = action.at.value_or(Duration{})});
  }
  std::ranges::sort(times);
  for (std::size_t i = 0; i < times.size(); ++i) plan[in_order[i]].at = times[i];
}

/// Of several hosts, an action avoids those that are no members at its time.
void draw_hosts(std::span<const OperatorAction> actions, Stream& choices, std::vector<PlannedAction>& plan) {
  std::set<std::uint32_t> absent;
  for (const OperatorAction& action : actions) absent.insert(action.adds.begin(), action.adds.end());
  for (PlannedAction& planned : plan) {
    const OperatorAction& action = *planned.action;
    absent.insert(action.removes.begin(), action.removes.end());
    std::vector<std::uint32_t> hosts = action.hosts;
    std::erase_if(hosts, [&](std::uint32_t host) { return absent.contains(host); });
    if (hosts.empty()) hosts = action.hosts;
    planned.host = hosts[hosts.size() == 1 ? 0 : choices.choose("action.host", hosts.size(), 0)];
    for (const std::uint32_t host : action.adds) absent.erase(host);
  }
}

}  // namespace

std::vector<PlannedAction> plan_actions(std::span<const OperatorAction> actions, Duration length,
                                        bool is_storm, Stream& choices) {
  std::vector<PlannedAction> plan;
  draw_times(actions, length, is_storm, choices, plan);
  // Of two at the same time, the one that the scenario names first comes first.
  std::ranges::sort(plan, {}, [](const PlannedAction& each) { return std::pair(each.at.ns, each.action); });
  draw_hosts(actions, choices, plan);
  return plan;
}

}  // namespace pawl::sim::external
