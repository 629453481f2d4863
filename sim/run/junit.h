#pragma once
// The results of campaigns as JUnit's XML.

#include <string>
#include <vector>

#include "sim/run/results.h"

namespace pawl::sim {

/// A suite for each scenario: a test for each property, one for each bad run, and one for all runs together.
/// A violation is a failure; what proves too little is an error.
std::string junit_text(const std::vector<CampaignReport>& reports);

}  // namespace pawl::sim
