#pragma once
// What an entry of the log says about the moment of its application, for every object of the model.

#include <cstdint>

#include "core/base/feature_level.h"
#include "core/base/time.h"
#include "core/machine/requests/retention.h"

namespace pawl::sim::model {

struct Moment {
  ClusterTime now;
  WallTime wall;
  machine::Retention retention{};
  /// How long the group has not served before `now`.
  Duration outage{};
  /// The voters' clocks, which unlike `wall` can go back.
  WallTime clock{};
  /// The highest number of a sequential prefix that the group has deleted.
  std::uint64_t number_floor = 0;
  FeatureLevel level = kSupportedLevel;
};

}  // namespace pawl::sim::model
