#pragma once
// Oracles that the simulator applies from outside the system under test.

#include <string_view>

#include "sim/system/system.h"

namespace pawl::sim {

/// Cannot be switched off, because a run cannot continue after a crash.
inline constexpr OracleRule kCrashRule{"crash", "The code under test does not throw, abort, exit or hang."};
inline constexpr OracleRule kDeterminismRule{"deterministic", "The same seed always produces the same run."};
inline constexpr OracleRule kLinearizableRule{
    "linearizable", "Every call appears to take effect at one instant between its start and its end."};
/// For checker models that ask for less than linearizability, such as set-full.
inline constexpr OracleRule kValidHistoryRule{"valid-history",
                                              "The client history satisfies the checker model."};

/// Violation::about of every history that the checker rejects.
inline constexpr std::string_view kRejectedHistory = "the checker rejects the history";

/// A choice list may name an event after which the history is checked early: the run ends there if the
/// checker rejects it, and continues otherwise. Seeds never make this choice; the minimiser adds it.
inline constexpr const char* kEarlyCheckStream = "checker";
inline constexpr const char* kEarlyCheckLabel = "check.after_event";

}  // namespace pawl::sim
