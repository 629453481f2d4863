#pragma once
// How far a counter can have moved in the writes that a restore or recovery lacks.
//
// Tokens and revisions continue from the clock, which is safe while the old cluster's were behind it. One
// that was ahead went on by one for each write, and no cluster makes more than one write a microsecond.

#include <cstdint>
#include <optional>
#include <span>

#include "core/base/time.h"
#include "core/recovery/group_state.h"

namespace pawl::recovery {

struct DataAge {
  WallTime now;
  /// When the data was last current; `now` if nobody knows.
  WallTime taken_at;
  /// The data may be older than that.
  bool may_be_older = false;

  /// The most that a counter with this value in the data can have reached; 0 if it is behind the clock.
  std::uint64_t upper_bound(std::uint64_t counter) const;
};

/// `taken_at` is as in RebuildOptions. For directories it is the time of a file, which may be too early after
/// a power cut, and is too late in a copy that did not keep it.
DataAge age_of(std::span<const GroupState> states, WallTime now, std::optional<WallTime> taken_at,
               bool is_backup, bool has_copies);

}  // namespace pawl::recovery
