#include "sim/run/campaign_page.h"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <span>

#include "sim/base/strings.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

constexpr std::size_t kRunsOnPageMax = 20;

constexpr std::string_view kCampaignPageHead = R"(<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>pawl-sim campaign</title>
<style>
:root { color-scheme: light dark; }
body { font: 15px/1.5 system-ui, sans-serif; max-width: 72em; margin: 2em auto; padding: 0 1em; }
h1 { font-size: 1.4em; margin: 1.5em 0 0; } h2 { font-size: 1.1em; }
table { border-collapse: collapse; width: 100%; }
th, td { text-align: left; vertical-align: top; padding: .5em .7em; border-bottom: 1px solid #8884; }
td:first-child, th { white-space: nowrap; } .count { text-align: right; }
p { margin: .4em 0; overflow-wrap: anywhere; } code, summary { font-size: .85em; opacity: .8; }
.failed { color: #d13440; } .held { color: #1f8a4c; } .other { color: #b97a0f; }
</style>
)";

std::string timeline_link(const std::string& evidence, const std::filesystem::path& page) {
  namespace fs = std::filesystem;
  const fs::path timeline = fs::absolute(evidence).lexically_normal() / "timeline.html";
  std::string link;
  for (const char c :
       timeline.lexically_proximate(fs::absolute(page).lexically_normal().parent_path()).string())
    link += std::isalnum(static_cast<unsigned char>(c)) != 0 || std::string_view("/.-_").contains(c)
                ? std::string(1, c)
                : fmt::format("%{:02X}", static_cast<unsigned char>(c));
  return link;
}

/// The first is shown, and the others are folded.
std::string runs_on_page(const std::vector<const BadRun*>& runs, const CampaignReport& report,
                         const std::filesystem::path& page) {
  std::string html;
  const std::size_t shown = std::min(runs.size(), kRunsOnPageMax);
  for (const BadRun* run : std::span(runs).first(shown)) {
    std::string seed = fmt::format("Seed {}", run->seed);
    if (!run->evidence.empty())
      seed = fmt::format(R"(<a href="{}">{}</a>)", timeline_link(run->evidence, page), seed);
    html += fmt::format("<p>{}: {}<br><code>{}</code></p>\n", seed,
                        markup_text(run->violation ? message_of(*run->violation) : run->unknown),
                        markup_text(replay_command(invocation_of(*run, report.invocation), run->seed)));
    if (run == runs.front() && shown > 1)
      html += fmt::format("<details><summary>{} more</summary>", shown - 1);
  }
  return shown > 1 ? html + "</details>" : html;
}

std::string properties_on_page(const CampaignReport& report, const std::filesystem::path& page) {
  std::vector<PropertyTally> tallies = property_tallies(report.sum.counts);
  if (tallies.empty()) return {};
  const auto has_failed = [](const PropertyTally& tally) { return tally.failed > 0 && !tally.is_known; };
  std::ranges::sort(tallies, {}, [&](const PropertyTally& each) {
    return std::tuple(!has_failed(each), !each.is_named, each.name);
  });
  std::string html =
      "<table><tr><th>Result<th>Property<th class=count>Held<th class=count>Failed<th class=count>Not "
      "reached\n";
  for (const PropertyTally& tally : tallies)
    html += fmt::format(
        "<tr><td class={}><b>{}</b><td><b>{}</b>{}<td class=count>{}<td class=count>{}<td class=count>{}\n",
        has_failed(tally)                     ? "failed"
        : tally.failed == 0 && tally.held > 0 ? "held"
                                              : "other",
        property_status(tally), markup_text(tally.name),
        runs_on_page(failures_of_property(report, tally.name), report, page), tally.held, tally.failed,
        report.sum.runs - std::min(report.sum.runs, tally.held + tally.failed));
  return html + "</table>\n";
}

std::string report_on_page(const CampaignReport& report, const std::filesystem::path& page) {
  const CampaignSum& sum = report.sum;
  std::string html =
      fmt::format("<h1>{}</h1>\n<p>{} runs of seeds {} to {}: {} violations, {} unknown.</p>\n",
                  markup_text(report.invocation.scenario), sum.runs, sum.first_seed, sum.last_seed,
                  sum.violations, sum.unknown);
  if (const std::string checked = evidence_summary(sum.counts); !checked.empty())
    html += fmt::format("<p>The runs without a violation {}.</p>\n", markup_text(checked));
  for (const std::string& doubt : {sum.doubt(), report.incomplete})
    if (!doubt.empty()) html += fmt::format("<p class=other>Unknown: {}</p>\n", markup_text(doubt));
  for (const std::string& warning : warnings_of(report))
    html += fmt::format("<p class=other>Warning: {}</p>\n", markup_text(warning));
  html += properties_on_page(report, page);
  std::vector<const BadRun*> violations;
  std::vector<const BadRun*> unknown;
  for (const BadRun& run : report.bad_runs) {
    if (run.violation && run.violation->property.empty()) violations.push_back(&run);
    if (!run.violation && !run.unknown.empty()) unknown.push_back(&run);
  }
  if (!violations.empty()) html += "<h2>Violations</h2>\n" + runs_on_page(violations, report, page);
  if (!unknown.empty()) html += "<h2>Unknown runs</h2>\n" + runs_on_page(unknown, report, page);
  return html;
}

}  // namespace

std::string campaign_page(const std::vector<CampaignReport>& reports, const std::filesystem::path& path) {
  std::string html(kCampaignPageHead);
  for (const CampaignReport& report : reports) html += report_on_page(report, path);
  return html + "</html>\n";
}

}  // namespace pawl::sim
