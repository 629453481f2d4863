#pragma once
// A choice that no seed makes, and that saves the minimiser's trials some time.

namespace pawl::sim {

/// The first final read that lacks an update counts, and the replicas get no time to catch up. Such a failure
/// means nothing until a run without this choice has confirmed it.
inline constexpr const char* kSkipsFinalWait = "skips_final_wait";

}  // namespace pawl::sim
