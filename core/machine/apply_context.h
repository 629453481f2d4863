#pragma once
// What a log entry says about the moment of its application; the same on every replica.

#include <algorithm>
#include <cstdint>

#include "core/base/feature_level.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/machine/legacy/former_rules.h"
#include "core/machine/requests/retention.h"

namespace pawl::machine {

/// The feature level by which an entry is applied, and the leader's settings for it.
struct Rules {
  FeatureLevel level = kSupportedLevel;
  /// How long a request may wait for a hold.
  Duration queue_time = seconds(2);
  std::uint64_t visits_max = kVisitsMax;
  bool operator==(const Rules&) const = default;
};

struct ApplyContext {
  LogIndex index;
  /// Decides how long requests are remembered.
  ClusterTime now;
  /// The cluster's calendar when the entry was made (core/node/group/calendar.h).
  WallTime wall;
  Retention retention{};
  legacy::Edition edition{};
  /// One clock alone says `wall`: it counts for this entry, and later ones may go back behind it.
  bool is_one_clock = false;
  Rules rules{};
  /// The group did not serve for this long before `now`. Leases that ran then are extended.
  Duration outage{};
  /// Set by the state machine: how far it has raised `wall` to keep it from going back.
  Duration wall_lead{};

  legacy::FormerRules former() const { return legacy::former_rules(rules.level, edition); }

  /// What the voters' clocks showed when the entry was made. Unlike `wall`, it can go back.
  WallTime voters_clock() const {
    return wall - std::clamp(wall_lead, Duration{}, Duration{std::max<std::int64_t>(wall.ns, 0)});
  }
};

}  // namespace pawl::machine
