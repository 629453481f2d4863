#pragma once
// Picks the faults and losses that are likeliest to have caused a violation.

#include <cstddef>
#include <span>
#include <string>
#include <vector>

#include "sim/programs/verdict/events.h"

namespace pawl::sim::external {

/// With more holds before a violation, single ones probably do not matter, and so they need no text.
inline constexpr std::size_t kHoldsExplainedMax = 8;

/// Returns Violation::faults.
std::vector<std::string> likely_causes(std::span<const StruckFault> faults, const Violation& violation);
/// Returns Violation::site_faults.
std::vector<std::string> likely_site_faults(std::span<const StruckFault> faults, const Violation& violation);
/// Returns a sentence about the latest fault up to that time. It ignores holds and losses.
std::string last_fault_before(std::span<const StruckFault> faults, SimTime time);

}  // namespace pawl::sim::external
