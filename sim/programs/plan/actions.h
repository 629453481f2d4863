#pragma once
// What an operator does: the actions of a scenario, and the times and hosts that a run draws for them.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "sim/choice/stream.h"

namespace pawl::sim::external {

/// As Action in sim/scenario.proto. Servers are given by their indexes.
struct OperatorAction {
  /// Not empty.
  std::vector<std::uint32_t> hosts;
  /// After the faults have begun. Nothing: the seed draws it.
  std::optional<Duration> at;
  std::optional<Range> every_ms;
  std::uint32_t runs_percent = 100;
  /// Either may be empty.
  std::string command;
  std::string restart_with;
  std::vector<std::uint32_t> adds;
  std::vector<std::uint32_t> removes;
  bool is_live = false;

  /// It waits for the earlier ones of this sort, on whatever host, as one operator would.
  bool takes_turns() const { return is_live || !at; }
};

struct PlannedAction {
  const OperatorAction* action = nullptr;
  std::uint32_t host = 0;
  Duration at;
};

/// In the order of their times. `length` is that of the faults. Recurring actions are only for a storm.
std::vector<PlannedAction> plan_actions(std::span<const OperatorAction> actions, Duration length,
                                        bool is_storm, Stream& choices);

}  // namespace pawl::sim::external
