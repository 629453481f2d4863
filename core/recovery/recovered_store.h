#pragma once
// What `pawld recover` does to keys and to open transactions across groups.

#include <cstdint>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/recovery/value_store.h"

namespace pawl::recovery {

/// Drops the requests that wait for holds, and applies `requests` without advancing the time.
Result<std::vector<machine::Outcome>> apply_offline(GroupState& state,
                                                    std::span<const machine::Request> requests,
                                                    ValueStore& values);

struct SettledHolds {
  std::uint64_t count = 0;
  /// The groups that could not apply their part of a committed transaction, and dropped it.
  std::set<std::size_t> incomplete_groups;
  /// For each part with writes that was aborted for lack of a decision: its group, and the deciding group.
  std::set<std::pair<std::size_t, std::size_t>> undecided;
};

/// Commits each prepared part whose decision is on record, aborts the others, and drops the requests that
/// waited for them, none of which was acknowledged. `states` has every group, and those in `truncated` may
/// lack the last entries of their logs.
Result<SettledHolds> settle_holds(std::span<GroupState> states, const std::set<std::size_t>& truncated,
                                  ValueStore& values);

/// Discards the history of all spaces, which may lack events, and continues their revisions above `base`.
/// Needs settled holds.
void restart_history(std::span<GroupState> states, std::uint64_t base);

}  // namespace pawl::recovery
