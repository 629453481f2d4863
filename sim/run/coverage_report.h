#pragma once
// Which functions of real programs a campaign never ran.

#include <string>

#include "sim/oracle/counts.h"

namespace pawl::sim {

// These take the counts of a campaign, and are empty if it has counted no function.
/// One line for each group that has functions that never ran.
std::string coverage_summary(const std::string& scenario, const CountSum& counts);
/// `ran` or `never`, the group and the name of each function, separated by tabs.
std::string coverage_table(const CountSum& counts);

}  // namespace pawl::sim
