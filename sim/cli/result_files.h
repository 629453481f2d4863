#pragma once
// The files in which `run` and `merge` leave the results of campaigns.

#include <string>
#include <vector>

#include "sim/cli/verbs.h"
#include "sim/run/results.h"

namespace pawl::sim {

/// An empty path asks for no file.
struct ResultFiles {
  std::string json;
  std::string junit;
  std::string html;

  std::vector<Option> options();
  bool takes_standard_output() const { return json == "-" || junit == "-" || html == "-"; }
  /// False, after a complaint, if one cannot be written.
  bool write(const std::vector<CampaignReport>& reports) const;
};

}  // namespace pawl::sim
