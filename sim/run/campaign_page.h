#pragma once
// The results of campaigns as one HTML page.

#include <filesystem>
#include <string>
#include <vector>

#include "sim/run/results.h"

namespace pawl::sim {

/// Its links to the evidence are relative to `path`, where it is to be saved.
std::string campaign_page(const std::vector<CampaignReport>& reports, const std::filesystem::path& path);

}  // namespace pawl::sim
