#pragma once
// Edits a recovered group's rows so that nothing that lost writes may have issued is issued again. The result
// is an ordinary state, which needs no support from the state machine.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/feature_level.h"
#include "core/base/time.h"
#include "core/machine/row.h"
#include "core/recovery/data_age.h"
#include "core/recovery/group_state.h"

namespace pawl::recovery {

inline constexpr unsigned kEpochShift = 48;
inline constexpr std::uint64_t kEpochMax = 32'766;

/// Where revisions and tokens continue: at the time in microseconds, so that a second recovery from the same
/// backup starts above the first, and at least at `epoch` * 2^48. Error: the data has reached
/// `epoch`, or is ahead of the clock and no epoch is given.
Result<std::uint64_t> choose_counter_base(std::span<const GroupState> states, const DataAge& age,
                                          std::optional<std::uint64_t> epoch);

/// What the revisions of keys can have reached in lost writes, if they were ahead of the clock.
std::uint64_t revision_bound(std::span<const GroupState> states, const DataAge& age);

/// Every later revision, incarnation and token is above `base` and above every token in `rows`. Suspended
/// sequences keep `base` as their revision.
void raise_counters(std::vector<machine::Row>& rows, std::uint64_t base);

/// By lock: how long after `state.time` a holder or waiter may still count on it, including the allowance for
/// drift. That is one lease or the time that a holder has left, whichever is longer: a short renewal does not
/// cut a long lease.
std::map<std::string, Duration> reservations_of(const GroupState& state);

/// Replaces the holders and waiters of each lock, whose tokens may have been superseded, with one placeholder
/// that lasts for its reservation. Its token is above `base`; call raise_counters() afterwards. etcd leases
/// and the keys of all sessions are removed, so restart_history() must come first.
void fence_locks(GroupState& state, std::uint64_t base);

/// Requests under older UUIDv7 keys that are not on record fail instead of running a second time.
void expire_unknown_keys(std::vector<machine::Row>& rows, WallTime now);

/// A timestamp sequence that is ahead of the clock counts up by one, so it would repeat values. It jumps by
/// the microseconds since the last write, and one second more. A cluster of one node does not record that
/// time, so there it jumps by an hour.
void advance_timestamps(std::vector<machine::Row>& rows, WallTime now);

/// The mark of the sequences that an earlier restore suspended (core/recovery/suspension.h); 0 if there is
/// none.
std::uint64_t find_mark(const GroupState& first_group);

struct SequenceSuspension {
  std::uint64_t earlier_mark = 0;
  std::uint64_t mark = 0;
  /// Values to skip instead of suspending a sequence.
  std::optional<std::uint64_t> skip;
  /// The level of the new cluster decides whether a suspended sequence can record its last known value.
  FeatureLevel level = kSupportedLevel;

  /// Whether apply() leaves the row suspended. A sequence that was already suspended stays so, even in a
  /// group that lacks no writes. Sequences that cycle or follow the clock never change.
  bool suspends(const machine::Row& row, bool is_stale) const;
  /// Returns a line "LAST-KNOWN-VALUE NAME" for each sequence that may have issued later values.
  std::string apply(std::vector<machine::Row>& rows, bool is_stale) const;
};

}  // namespace pawl::recovery
