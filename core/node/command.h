#pragma once
// What one log entry carries: all requests of one step, with the leader's stamps. Immutable once made, shared
// by the log, the disk writer and the peers' senders.

#include <algorithm>
#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/apply_context.h"
#include "core/machine/request_batch.h"

namespace pawl {

/// Requests of an entry that one node brought to the leader, under ids that follow each other. By it that
/// node finds their fate in its own log if the leader does not live to tell it
/// (core/node/group/forwarding.h).
struct Origin {
  NodeId node;
  std::uint64_t life = 0;
  std::uint64_t first_id = 0;
  /// Of the first of them among the entry's requests.
  std::uint32_t position = 0;
  std::uint32_t count = 0;
  bool operator==(const Origin&) const = default;
};

struct Command {
  /// Never less than that of an earlier entry.
  ClusterTime now;
  /// The cluster's calendar when the leader made the entry (core/node/group/calendar.h).
  WallTime wall;
  /// With `wall` the entry's hybrid time (hybrid_time_of): nanoseconds by which that lies ahead, because the
  /// calendar stood still or went back. Nothing is decided by it.
  std::uint64_t logical = 0;
  machine::Retention retention{};
  machine::legacy::Edition edition{};
  bool is_one_clock = false;
  machine::RequestBatch requests{};
  /// Of all forwarded ones, in their order. The state machine sees nothing of it.
  std::vector<Origin> origins{};
  machine::Rules rules{};
  /// See Timekeeper::outage().
  Duration outage{};
};

/// Nanoseconds since 1970 by a hybrid clock (core/clock/hybrid.h): later than those of every entry that stood
/// in its leader's log. Whatever a member has written there, a clock can go on from it.
inline std::int64_t hybrid_time_of(const Command& command) {
  constexpr std::int64_t kLast = INT64_MAX / 2;
  const auto logical = static_cast<std::int64_t>(std::min<std::uint64_t>(command.logical, kLast));
  return std::clamp<std::int64_t>(command.wall.ns, 0, kLast) + logical;
}

/// The entry's time in microseconds since 1970, by which an archive orders it.
inline std::uint64_t microsecond_of(const Command& command) {
  return static_cast<std::uint64_t>(hybrid_time_of(command) / microseconds(1).ns);
}

/// What the entry says of the moment of its application.
inline machine::ApplyContext context_of(LogIndex index, const Command& command) {
  return {.index = index,
          .now = command.now,
          .wall = command.wall,
          .retention = command.retention,
          .edition = command.edition,
          .is_one_clock = command.is_one_clock,
          .rules = command.rules,
          .outage = command.outage};
}

}  // namespace pawl
