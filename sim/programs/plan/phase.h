#pragma once
// The phases of a run. A run passes all of them in this order, unless a violation ends it.

#include <cstdint>

namespace pawl::sim::external {

enum class Phase : std::uint8_t {
  /// The servers become ready. Nodes count as ready at once, because their input waits until they have
  /// answered `init`.
  Starting,
  /// `setup` runs.
  Setup,
  /// The drivers run, and after the warm-up the faults strike.
  Driving,
  /// The faults are over. The last actions end, and the servers become ready again.
  Recovering,
  /// The drivers must be answered again.
  Serving,
  /// In some runs, each member is stopped in turn, and the others must serve.
  StoppingMembers,
  /// The workload makes its final reads.
  Recovered,
  /// The drivers run to their end.
  Finishing,
  /// The drivers that are left get SIGTERM.
  Stopping,
  /// The properties get their last evaluation.
  Judging,
  /// `check` runs.
  Checking,
  Done
};

}  // namespace pawl::sim::external
