#pragma once
// Scenarios of a site are plain ones (sim/scenario.proto), and say so in a comment as editors know it.

#include <expected>
#include <string>
#include <string_view>

#include "sim/cli/subject.h"

namespace pawl::sim {

inline constexpr std::string_view kSiteHeader = "# proto-message: PlainScenario";

/// An error reads `FILE:LINE:COLUMN: what is wrong and what to do`.
std::expected<ScenarioFile, std::string> read_site_scenario(const std::string& path);

}  // namespace pawl::sim
