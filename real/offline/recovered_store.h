#pragma once
// What `pawld recover` does to keys and to open transactions across groups.

#include <cstdint>
#include <set>
#include <span>
#include <vector>

#include "real/disk/store.h"

namespace pawl::real {

/// Drops the requests that wait for holds, and applies `requests` without advancing the time.
std::vector<machine::Outcome> apply_offline(Store::State& state, std::span<const machine::Request> requests);

struct SettledHolds {
  std::uint64_t count = 0;
  /// The groups that could not apply their part of a committed transaction, and dropped it.
  std::set<std::size_t> incomplete_groups;
};

/// Commits each prepared part whose decision is on record, aborts the others, and drops the requests that
/// waited for them, none of which was acknowledged. `states` has every group.
SettledHolds settle_holds(std::span<Store::State> states);

/// Discards the history of all spaces, which may lack events, and continues their revisions above `base`.
/// Needs feature level 2 and settled holds.
void restart_history(std::span<Store::State> states, std::uint64_t base);

}  // namespace pawl::real
