#pragma once
// The results of campaigns, and their form as JSON.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/run/report.h"

namespace pawl::sim {

/// A run that was not good.
struct BadRun {
  std::uint64_t seed = 0;
  std::optional<Violation> violation;
  /// Why it proves nothing, or little; empty if it was violated.
  std::string unknown;
  std::string thin;
  /// The folder of its evidence; empty: none was written.
  std::string evidence;
  /// As in RunSettings.
  std::string at_site{};
  /// Set if the run had more of them than its campaign, to get past an earlier failure of its seed.
  std::string oracles_off{};
  /// As in Invocation. Only a run that was read from a file has it.
  std::string expected{};

  bool is_known() const { return violation && violation->is_known; }
};

/// How this run of a campaign was asked for.
Invocation invocation_of(const BadRun& run, Invocation campaign);

/// Results list this many violations, and as many other bad runs.
inline constexpr std::size_t kBadRunsListedMax = 1'000;

/// Every `count`-th seed of a campaign, starting with its `index`-th.
struct Shard {
  static constexpr std::uint64_t kCountMax = 100'000;
  std::uint64_t index = 1;
  std::uint64_t count = 1;
  /// --seed and --runs of the whole campaign.
  std::uint64_t campaign_seed = 0;
  std::uint64_t campaign_runs = 0;
};

/// One scenario's runs.
struct CampaignReport {
  Invocation invocation;
  CampaignSum sum;
  Cost cost;
  /// The first of them, in the order of their seeds; the sum says how many there were.
  std::vector<BadRun> bad_runs;
  bool was_interrupted = false;
  std::optional<Shard> shard{};
  /// Lets `merge` notice shards that ran different versions of a scenario.
  std::string scenario_hash{};
  /// Why a merged campaign lacks some of its runs; empty if it has all.
  std::string incomplete{};
  /// The warnings that do not follow from `sum`, such as those about the scenario or the machine.
  std::vector<std::string> command_warnings{};
};

/// One object with one member `campaigns`, an array in the order of `reports`. Times are in seconds, or as
/// the member's name says.
std::string json_text(const std::vector<CampaignReport>& reports);

/// Those of the command, and those that follow from the sum.
std::vector<std::string> warnings_of(const CampaignReport& report);
/// The listed runs that break this property, those with evidence first.
std::vector<const BadRun*> failures_of_property(const CampaignReport& report, const std::string& name);

}  // namespace pawl::sim
