#pragma once
// Which runs `run --each-site` makes of one seed. The first has no fault at a site, and lists the sites. Each
// later one is the same run until its fault strikes.

#include <cstdint>
#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/cli/subject.h"
#include "sim/run/site_faults.h"

namespace pawl::sim {

std::vector<Option> options_of(EachSiteRequest& request);
/// What is wrong with a scenario's request; empty if nothing is.
std::string complaint_about(const EachSiteRequest& request);
/// The options override the scenario, and defaults fill in the rest. The error names an option that does not
/// apply.
std::expected<EachSiteRequest, std::string> each_site_request(const EachSiteRequest& options,
                                                              const ScenarioFile& scenario);
/// Equal for two requests that make the same runs. Empty if it is not wanted.
std::string identity_of(const EachSiteRequest& request);

class EachSitePlan {
 public:
  /// `request` comes from each_site_request(), and must outlive this.
  EachSitePlan(const EachSiteRequest& request, std::uint64_t seed) : request_(request), seed_(seed) {}

  /// Plans runs for those of a run's sites that no earlier one has passed. `at_site` is that run's.
  void add_new_sites(const std::string& at_site, const std::vector<FaultSite>& sites);
  struct Round {
    /// The RunSettings::at_site of each run.
    std::vector<std::string> runs;
    std::uint64_t site_count = 0;
  };
  /// What has been planned since the last call. Each kind of fault visits all sites before the next begins,
  /// because most bugs need a certain site but show under several kinds.
  Round take_round();

 private:
  std::set<std::uint64_t> visits_to_strike(const FaultSite& site) const;

  const EachSiteRequest& request_;
  std::uint64_t seed_;
  std::set<std::uint32_t> known_;
  std::map<SiteFaultKind, std::vector<std::string>> planned_runs_;
  std::uint64_t planned_site_count_ = 0;
};

/// The scenario with these faults in every run, and in the files that are saved of it.
ScenarioFile with_site_faults(ScenarioFile scenario, const std::string& at_site);

/// Why a verb or an option about sites cannot take this scenario; empty if it can.
std::string sites_complaint(const ScenarioFile& scenario);

}  // namespace pawl::sim
