#pragma once
// What an entry of the log says about the moment of its application, for every object of the model.

#include <optional>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/requests/retention.h"

namespace pawl::sim::model {

struct Moment {
  GroupId group;
  LogIndex index;
  ClusterTime now;
  WallTime wall;
  /// From here on.
  machine::Retention retention{};
  /// `wall` counts for this entry alone.
  bool is_one_clock = false;
  /// How long the group has not served before `now`.
  Duration outage{};
  /// From feature level 3 on: the voters' clocks, which unlike `wall` can go back.
  std::optional<WallTime> clock{};
  /// The highest number of a sequential prefix that the group has deleted.
  std::uint64_t number_floor = 0;
  /// From feature level 5 on: the size to which the entry trims the history.
  std::optional<std::uint64_t> history_limit{};
};

}  // namespace pawl::sim::model
