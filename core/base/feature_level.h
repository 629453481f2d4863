#pragma once
// A feature level names the set of operations and stored bytes that a cluster may use. A new binary behaves
// like the cluster's level until the operator finalizes the upgrade (core/identity/finalization.cc).

#include <cstdint>

namespace pawl {

using FeatureLevel = std::uint32_t;

/// The level of a new cluster, and of releases that predate feature levels.
inline constexpr FeatureLevel kBaseLevel = 1;
/// Adds the key/value store and transactions across groups.
inline constexpr FeatureLevel kStoreLevel = 2;
/// Adds holds on key intervals, deadlines for queued requests, a budget for the work of a request, grace for
/// leases after an outage, and absolute expiries that follow the voters' clocks when those go back.
inline constexpr FeatureLevel kIsolationLevel = 3;
/// A sequence's time to live is deleted with it, a queued read delays only transactions across groups, spaces
/// and sequential prefixes can be deleted, the history shares values that were appended to or kept,
/// followers answer reads, and a space can be imported.
inline constexpr FeatureLevel kCleanupLevel = 4;
/// A range deletion reports whether it fits in the history, a scan can report times to live, a write at an
/// offset costs only its own size, and ports have short-lived idempotency keys.
inline constexpr FeatureLevel kUndoLevel = 5;
/// The highest level that this binary supports.
inline constexpr FeatureLevel kSupportedLevel = 5;

}  // namespace pawl
