#pragma once
// Which functions of real programs a campaign never ran. Each travels as a floor that promises nothing, so
// shards add them up.

#include <string>
#include <string_view>
#include <vector>

#include "sim/oracle/floors.h"

namespace pawl::sim {

/// `group` is a package, a source directory or a file.
Floor function_count(std::string_view group, std::string_view name, bool has_run);

// These take the totals of a campaign, and are empty if it has counted no function.
/// One line for each group that has functions that never ran.
std::string coverage_summary(const std::string& scenario, const std::vector<Floor>& totals);
/// `ran` or `never`, the group and the name of each function, separated by tabs.
std::string coverage_table(const std::vector<Floor>& totals);

}  // namespace pawl::sim
