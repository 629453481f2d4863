#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <memory>
#include <set>
#include <tuple>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/cli/read_results.h"
#include "sim/cli/result_files.h"
#include "sim/cli/totals.h"
#include "sim/cli/verbs.h"

namespace pawl::sim {
namespace {

struct MergeRequest {
  std::vector<std::string> paths;
  ResultFiles files;
};

/// One file's share of a campaign.
struct CampaignPart {
  std::string path;
  CampaignReport report;
};

/// Why two results cannot be parts of one campaign; empty if they can.
std::string conflict_between(const CampaignReport& a, const CampaignReport& b) {
  if (a.scenario_hash != b.scenario_hash) return "the scenario files differ, or the options of --each-site";
  if (a.invocation.oracles_off != b.invocation.oracles_off) return "--oracles-off differs";
  if (!a.shard && !b.shard)
    return a.sum.first_seed <= b.sum.last_seed && b.sum.first_seed <= a.sum.last_seed ? "their seeds overlap"
                                                                                      : "";
  if (!a.shard || !b.shard || a.shard->count != b.shard->count) return "the number of shards differs";
  if (a.shard->campaign_seed != b.shard->campaign_seed) return "--seed differs";
  if (a.shard->campaign_runs != b.shard->campaign_runs) return "--runs differs";
  return a.shard->index == b.shard->index
             ? fmt::format("both are shard {}/{}", a.shard->index, a.shard->count)
             : "";
}

/// The parts of each campaign, in the order in which the scenarios were run.
std::expected<std::vector<std::vector<CampaignPart>>, std::string> read_parts(
    const std::vector<std::string>& paths) {
  std::vector<std::vector<CampaignPart>> campaigns;
  std::map<std::pair<std::string, int>, std::size_t> positions;
  for (const std::string& path : paths) {
    auto reports = read_results(path);
    if (!reports) return std::unexpected(reports.error());
    // A command line may name a scenario twice.
    std::map<std::string, int> occurrences;
    for (CampaignReport& report : *reports) {
      const std::string& scenario = report.invocation.scenario;
      const auto [position, is_new] =
          positions.try_emplace({scenario, occurrences[scenario]++}, campaigns.size());
      if (is_new) campaigns.emplace_back();
      std::vector<CampaignPart>& parts = campaigns[position->second];
      for (const CampaignPart& other : parts)
        if (const std::string why = conflict_between(other.report, report); !why.empty())
          return std::unexpected(
              fmt::format("cannot merge {} and {} for {}: {}", other.path, path, scenario, why));
      parts.push_back({path, std::move(report)});
    }
  }
  return campaigns;
}

/// Why the parts are not the whole campaign; empty if they are.
std::string missing_from(const std::vector<CampaignPart>& parts) {
  const std::uint64_t count = parts.front().report.shard.value_or(Shard{}).count;
  std::set<std::uint64_t> missing;
  for (std::uint64_t index = 1; index <= count; ++index) missing.insert(index);
  for (const CampaignPart& part : parts) missing.erase(part.report.shard.value_or(Shard{}).index);
  if (!missing.empty()) return fmt::format("no result for shard {} of {}", fmt::join(missing, ", "), count);
  for (const CampaignPart& part : parts) {
    if (!part.report.incomplete.empty()) return part.report.incomplete;
    if (part.report.was_interrupted) return fmt::format("the campaign in {} was interrupted", part.path);
  }
  return {};
}

void add_sum(CampaignSum& sum, const CampaignSum& part) {
  if (part.runs == 0) return;
  sum.first_seed = sum.runs == 0 ? part.first_seed : std::min(sum.first_seed, part.first_seed);
  sum.last_seed = std::max(sum.last_seed, part.last_seed);
  sum.runs += part.runs;
  sum.violations += part.violations;
  sum.unknown += part.unknown;
  sum.events += part.events;
  sum.acknowledged += part.acknowledged;
  sum.simulated_ms += part.simulated_ms;
  sum.performance.add(part.performance);
  sum.floors.add_totals(part.floors.totals(), part.runs, part.floors.thin_runs());
  sum.counts.add(part.counts.all());
}

/// Adds by name, because the results may come from another program than this one.
MarkSum merged_marks(const std::vector<CampaignPart>& parts) {
  std::map<std::string_view, std::size_t> positions;
  std::vector<MarkSum::Line> lines;
  for (const CampaignPart& part : parts) {
    for (const MarkSum::Line& line : part.report.sum.marks.lines()) {
      const auto [position, is_new] = positions.try_emplace(line.name, lines.size());
      if (is_new) lines.push_back({.name = line.name});
      lines[position->second].runs += line.runs;
      lines[position->second].hits += line.hits;
    }
  }
  return MarkSum(std::move(lines));
}

CampaignReport merged_report(const std::vector<CampaignPart>& parts) {
  CampaignReport merged;
  merged.invocation = parts.front().report.invocation;
  merged.scenario_hash = parts.front().report.scenario_hash;
  merged.incomplete = missing_from(parts);
  merged.sum.marks = merged_marks(parts);
  for (const auto& [path, report] : parts) {
    add_sum(merged.sum, report.sum);
    merged.cost.wall = std::max(merged.cost.wall, report.cost.wall);
    merged.cost.processor += report.cost.processor;
    merged.was_interrupted = merged.was_interrupted || report.was_interrupted;
    for (const std::string& warning : report.command_warnings)
      if (std::ranges::count(merged.command_warnings, warning) == 0)
        merged.command_warnings.push_back(warning);
    merged.bad_runs.insert(merged.bad_runs.end(), report.bad_runs.begin(), report.bad_runs.end());
  }
  std::ranges::sort(merged.bad_runs, {},
                    [](const BadRun& run) { return std::tie(run.seed, run.at_site, run.oracles_off); });
  std::size_t violations = 0;
  std::size_t others = 0;
  std::erase_if(merged.bad_runs, [&](const BadRun& run) {
    return ++(run.violation ? violations : others) > kBadRunsListedMax;
  });
  return merged;
}

void print_merged(std::FILE* out, const CampaignReport& report) {
  constexpr std::uint64_t kPrintedMax = 10;
  std::map<std::string, std::uint64_t> by_oracle;
  std::uint64_t left = report.sum.violations + report.sum.unknown;
  for (const BadRun& run : report.bad_runs) {
    if (run.is_known() || (!run.violation && run.unknown.empty())) continue;
    if (++by_oracle[run.violation ? run.violation->oracle + run.violation->property : ""] > kPrintedMax)
      continue;
    left -= std::min<std::uint64_t>(left, 1);
    RunResult result;
    result.seed = run.seed;
    result.violation = run.violation;
    result.unknown = run.unknown;
    fmt::print(out, "{}", verdict_text(invocation_of(run, report.invocation), result));
  }
  if (left != 0) fmt::print(out, "... and {} more\n", left);
  fmt::print(out, "{}", summary_text(report.invocation.scenario, report.sum, report.cost));
  for (const std::string& warning : report.command_warnings)
    fmt::print(out, "WARNING   {}: {}\n", report.invocation.scenario, single_line(warning));
  if (!report.incomplete.empty())
    fmt::print(out, "UNKNOWN   {}: {}\n", report.invocation.scenario, report.incomplete);
}

ExitCode merge_results(const MergeRequest& request) {
  const auto campaigns = read_parts(request.paths);
  if (!campaigns) return fail_with(kDamaged, campaigns.error());
  std::FILE* out = request.files.takes_standard_output() ? stderr : stdout;
  std::vector<CampaignReport> reports;
  for (const auto& parts : *campaigns) print_merged(out, reports.emplace_back(merged_report(parts)));
  if (reports.size() > 1) fmt::print(out, "{}", total_text(reports));
  const bool has_written = request.files.write(reports);
  fmt::print(out, "{}", result_line(reports));
  return has_written ? exit_code(reports) : kCannotWrite;
}

}  // namespace

Verb merge_verb() {
  const auto request = std::make_shared<MergeRequest>();
  std::vector<Option> options{
      {.name = "results",
       .about = "files written by run --json, one per shard",
       .place = &request->paths,
       .need = Option::Need::MustBeThere},
  };
  for (Option& option : request->files.options()) options.push_back(std::move(option));
  return {"merge", "combine the JSON results of a campaign's shards", std::move(options),
          [request] { return merge_results(*request); }};
}

}  // namespace pawl::sim
