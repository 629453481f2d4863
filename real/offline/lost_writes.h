#pragma once
// Edits a recovered group's rows so that nothing that lost writes may have issued is issued again. The result
// is an ordinary state, which needs no support from the state machine.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/time.h"
#include "core/machine/row.h"
#include "real/base/failure.h"
#include "real/disk/store.h"

namespace pawl::real {

inline constexpr unsigned kEpochShift = 48;
inline constexpr std::uint64_t kEpochMax = 32'766;

/// Where revisions and tokens continue: at the time in microseconds, so that a second recovery from the same
/// backup starts above the first, and at least at `epoch` * 2^48. Error kExitData: the data has reached
/// `epoch`, or is ahead of the clock and no epoch is given.
std::expected<std::uint64_t, Failure> choose_counter_base(std::span<const Store::State> states, WallTime now,
                                                          std::optional<std::uint64_t> epoch);

/// Every later revision, incarnation and token is above `base` and above every token in `rows`.
void raise_counters(std::vector<machine::Row>& rows, std::uint64_t base);

/// Replaces the holders and waiters of each lock, whose tokens may have been superseded, with one placeholder
/// that outlasts their leases. Its token is above `base`; call raise_counters() afterwards.
void fence_locks(Store::State& state, std::uint64_t base);

/// Requests under older UUIDv7 keys that are not on record fail instead of running a second time.
void expire_unknown_keys(std::vector<machine::Row>& rows, WallTime now);

/// Skips `count` values of each sequence, or all that it has left. Without a count the sequences are
/// suspended: they are exhausted until restarted. Sequences that cycle or follow the clock are unchanged.
/// Returns a line "LAST-KNOWN-VALUE NAME" for each of the others.
std::string skip_values(std::vector<machine::Row>& rows, std::optional<std::uint64_t> count);

}  // namespace pawl::real
