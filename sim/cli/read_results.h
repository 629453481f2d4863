#pragma once
// Reads the files that `run --json` writes.

#include <expected>
#include <string>
#include <vector>

#include "sim/run/results.h"

namespace pawl::sim {

/// An error names the file.
std::expected<std::vector<CampaignReport>, std::string> read_results(const std::string& path);

}  // namespace pawl::sim
