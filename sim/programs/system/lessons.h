#pragma once
// What the first attempts at a failing run have found out. With it, a repeat in another worker is one run.

#include <cstdint>
#include <optional>
#include <set>
#include <string>

#include "sim/programs/faults/run_holds.h"

namespace pawl::sim::external {

struct Lessons {
  /// The results of the trials, which are the same for all seeds.
  std::optional<bool> bears_member_stops{};
  std::optional<std::set<std::uint32_t>> ending_services{};
  std::optional<Duration> failover{};
  /// Set if the run has changed code for its holds.
  std::optional<RunHolds::Script> script{};
  /// The detail of the new violation that it has had then; empty if it had none.
  std::string failure{};
};

/// As RunResult::lessons.
std::string bytes_of(const Lessons& lessons);
Lessons lessons_in(const std::string& bytes);

}  // namespace pawl::sim::external
