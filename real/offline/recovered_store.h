#pragma once
// What `pawld recover` does to keys and to open transactions across groups.

#include <cstdint>
#include <span>

#include "real/disk/store.h"

namespace pawl::real {

/// Drops the requests that wait for holds, and applies `requests` without advancing the time.
void apply_offline(Store::State& state, std::span<const machine::Request> requests);

/// Commits each prepared part whose decision is on record, aborts the others, and drops the requests that
/// waited for them, none of which was acknowledged. `states` has every group. Returns the number of holds.
std::uint64_t settle_holds(std::span<Store::State> states);

/// Discards the history of all spaces, which may lack events, and continues their revisions above `base`.
/// Needs feature level 2 and settled holds.
void restart_history(std::span<Store::State> states, std::uint64_t base);

}  // namespace pawl::real
