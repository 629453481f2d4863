#pragma once
// The overall result of several campaigns, shared by `run` and `merge`.

#include <string>
#include <vector>

#include "sim/base/exit_code.h"
#include "sim/run/results.h"

namespace pawl::sim {

ExitCode exit_code(const std::vector<CampaignReport>& reports);

/// One line that adds up all campaigns.
std::string total_text(const std::vector<CampaignReport>& reports);
/// The last line of the output. It begins with PASS, FAIL or UNKNOWN, and gives the first reason.
std::string result_line(const std::vector<CampaignReport>& reports);

}  // namespace pawl::sim
