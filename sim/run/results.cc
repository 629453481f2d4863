#include "sim/run/results.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>

#include "sim/base/strings.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

std::string json_list(const std::vector<std::string>& texts) {
  std::string out;
  for (const std::string& text : texts) out += (out.empty() ? "" : ", ") + json_quoted(text);
  return '[' + out + ']';
}

double seconds_of(std::chrono::nanoseconds time) { return static_cast<double>(time.count()) / 1e9; }

std::string json_of(const BadRun& run, const Invocation& invocation) {
  std::string text = fmt::format("{{\"seed\": {}", run.seed);
  if (run.violation) {
    text += fmt::format(", \"oracle\": {}, \"step\": {}, \"at_ns\": {}, \"node\": {}, \"detail\": {}",
                        json_quoted(run.violation->oracle), run.violation->step, run.violation->at.ns,
                        run.violation->node.value, json_quoted(message_of(*run.violation)));
  }
  if (!run.unknown.empty()) text += ", \"unknown\": " + json_quoted(run.unknown);
  if (!run.thin.empty()) text += ", \"thin\": " + json_quoted(run.thin);
  if (!run.evidence.empty()) text += ", \"evidence\": " + json_quoted(run.evidence);
  if (!run.at_site.empty()) text += ", \"at_site\": " + json_quoted(run.at_site);
  if (run.violation && !run.violation->property.empty())
    text += ", \"property\": " + json_quoted(run.violation->property);
  if (run.is_known()) text += ", \"known_failure\": true";
  if (!run.oracles_off.empty()) text += ", \"oracles_off\": " + json_quoted(run.oracles_off);
  const Invocation own = invocation_of(run, invocation);
  if (!own.expected.empty()) text += ", \"expect\": " + json_quoted(own.expected);
  return text + fmt::format(", \"replay\": {}}}", json_quoted(replay_command(own, run.seed)));
}

std::string json_of(const MarkSum& marks) {
  std::string text;
  for (const MarkSum::Line& line : marks.lines())
    text += fmt::format("{}{}: {{\"runs\": {}, \"hits\": {}}}", text.empty() ? "" : ", ",
                        json_quoted(line.name), line.runs, line.hits);
  return '{' + text + '}';
}

std::string json_of(const Latencies& latencies) {
  std::vector<std::string> counts;
  for (const auto& [us, count] : latencies.counts) counts.push_back(fmt::format("[{}, {}]", us, count));
  return fmt::format(
      R"({{"count": {}, "p50_us": {}, "p95_us": {}, "p99_us": {}, "max_us": {}, "histogram_us": [{}]}})",
      latencies.count(), latencies.quantile_us(500), latencies.quantile_us(950), latencies.quantile_us(990),
      latencies.quantile_us(1'000), fmt::join(counts, ", "));
}

/// A line with its comma; empty if nothing was measured.
std::string performance_field(const Performance& performance) {
  if (performance.is_empty()) return {};
  std::vector<std::string> messages;
  for (const auto& [type, count] : performance.messages)
    messages.push_back(fmt::format("{}: {}", json_quoted(type), count));
  std::vector<std::string> latencies;
  for (const auto& [function, of_function] : performance.latencies)
    latencies.push_back(fmt::format("{}: {}", json_quoted(function), json_of(of_function)));
  return fmt::format(
      R"(    "performance": {{"operations": {}, "answers": {}, "messages_per_operation": {:.3f}, "messages": {{{}}}, )"
      R"("latencies": {{{}}}, "stable_latency": {}}},{})",
      performance.operations, performance.answers,
      static_cast<double>(performance.message_count()) / static_cast<double>(performance.operations),
      fmt::join(messages, ", "), fmt::join(latencies, ", "), json_of(performance.stable_latency), '\n');
}

/// A line with its comma; empty if the runs have no properties.
std::string properties_field(const CampaignSum& sum) {
  std::vector<std::string> properties;
  for (const PropertyTally& each : property_tallies(sum.counts))
    properties.push_back(
        fmt::format(R"({{"name": {}, "held": {}, "failed": {}, "not_reached": {}, "known_failure": {}}})",
                    json_quoted(each.name), each.held, each.failed,
                    sum.runs - std::min(sum.runs, each.held + each.failed), each.is_known));
  return properties.empty() ? "" : fmt::format("    \"properties\": [{}],\n", fmt::join(properties, ", "));
}

/// The fields that `merge` needs.
std::string merge_fields(const CampaignReport& report) {
  std::vector<std::string> floors;
  for (const Floor& floor : report.sum.floors.totals())
    floors.push_back(fmt::format(R"({}: {{"total": {}, "expected": {}}})", json_quoted(floor.what), floor.is,
                                 floor.promised));
  std::vector<std::string> counts;
  for (const Count& count : report.sum.counts.all())
    counts.push_back(fmt::format(R"({{"what": "{}", "name": {}, "total": {}, "example": {}, "group": {}}})",
                                 counted_names()[static_cast<std::size_t>(count.what)],
                                 json_quoted(count.name), count.total, json_quoted(count.example),
                                 json_quoted(count.group)));
  std::string text = fmt::format(R"("program": {}, "scenario_hash": {}, "floors": {{{}}}, "counts": [{}])",
                                 json_quoted(report.invocation.program), json_quoted(report.scenario_hash),
                                 fmt::join(floors, ", "), fmt::join(counts, ", "));
  if (const auto& shard = report.shard)
    text +=
        fmt::format(R"(, "shard": {{"index": {}, "count": {}, "campaign_seed": {}, "campaign_runs": {}}})",
                    shard->index, shard->count, shard->campaign_seed, shard->campaign_runs);
  if (!report.invocation.arguments.empty())
    text += ", \"arguments\": " + json_quoted(report.invocation.arguments);
  if (!report.command_warnings.empty())
    text += ", \"command_warnings\": " + json_list(report.command_warnings);
  if (!report.incomplete.empty()) text += ", \"incomplete\": " + json_quoted(report.incomplete);
  return text;
}

std::string json_of(const CampaignReport& report) {
  const CampaignSum& sum = report.sum;
  std::string bad;
  for (const BadRun& run : report.bad_runs)
    bad += (bad.empty() ? "\n      " : ",\n      ") + json_of(run, report.invocation);
  return fmt::format(
      "  {{\n"
      "    \"scenario\": {}, \"oracles_off\": {}, \"interrupted\": {},\n"
      "    \"first_seed\": {}, \"last_seed\": {}, \"runs\": {},\n"
      "    \"violations\": {}, \"unknown\": {}, \"thin\": {}, \"below_floors\": {},\n"
      "    \"events\": {}, \"acknowledged\": {}, \"simulated_ms\": {}, \"wall_s\": {:.3f}, "
      "\"processor_s\": {:.3f},\n"
      "    \"checked\": {}, \"warnings\": {},\n"
      "    {},\n{}"
      "    \"bad_runs\": [{}],\n"
      "    \"marks\": {}\n"
      "  }}",
      json_quoted(report.invocation.scenario), json_quoted(report.invocation.oracles_off),
      report.was_interrupted, sum.first_seed, sum.last_seed, sum.runs, sum.violations, sum.unknown,
      sum.floors.thin_runs(), json_quoted(sum.doubt()), sum.events, sum.acknowledged, sum.simulated_ms,
      seconds_of(report.cost.wall), seconds_of(report.cost.processor),
      json_quoted(evidence_summary(sum.counts)), json_list(warnings_of(report)), merge_fields(report),
      performance_field(sum.performance) + properties_field(sum), bad, json_of(sum.marks));
}

}  // namespace

Invocation invocation_of(const BadRun& run, Invocation campaign) {
  campaign.at_site = run.at_site;
  if (!run.oracles_off.empty()) campaign.oracles_off = run.oracles_off;
  campaign.expected = run.expected;
  return expecting(std::move(campaign), run.violation);
}

std::string json_text(const std::vector<CampaignReport>& reports) {
  std::string text;
  for (const CampaignReport& report : reports) text += (text.empty() ? "" : ",\n") + json_of(report);
  return "{\"campaigns\": [\n" + text + "\n]}\n";
}

std::vector<std::string> warnings_of(const CampaignReport& report) {
  std::vector<std::string> warnings = report.command_warnings;
  for (std::string& warning : campaign_warnings(report.sum.counts)) warnings.push_back(std::move(warning));
  return warnings;
}

std::vector<const BadRun*> failures_of_property(const CampaignReport& report, const std::string& name) {
  std::vector<const BadRun*> runs;
  for (const BadRun& run : report.bad_runs)
    if (run.violation && run.violation->property == name) runs.push_back(&run);
  std::ranges::sort(runs, {}, [](const BadRun* run) { return std::pair(run->evidence.empty(), run); });
  return runs;
}

}  // namespace pawl::sim
