#include "sim/cli/read_results.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <nlohmann/json.hpp>
#include <stdexcept>

#include "sim/base/strings.h"
#include "sim/base/user_files.h"

namespace pawl::sim {
namespace {

using nlohmann::json;

void require_field(bool is_valid, const char* field) {
  if (!is_valid) throw std::invalid_argument(fmt::format("invalid value of '{}'", field));
}

std::uint64_t number_field(const json& object, const char* field) {
  require_field(object.at(field).is_number_unsigned(), field);
  return object.at(field).get<std::uint64_t>();
}

std::chrono::nanoseconds seconds_field(const json& object, const char* field) {
  const std::chrono::duration<double> time(object.at(field).get<double>());
  require_field(time.count() >= 0 && time.count() < 1e9, field);
  return std::chrono::round<std::chrono::nanoseconds>(time);
}

BadRun read_bad_run(const json& in) {
  BadRun run{.seed = number_field(in, "seed"),
             .violation = {},
             .unknown = in.value("unknown", ""),
             .thin = in.value("thin", ""),
             .evidence = in.value("evidence", ""),
             .at_site = in.value("at_site", ""),
             .oracles_off = in.value("oracles_off", ""),
             .expected = in.value("expect", "")};
  if (in.contains("oracle"))
    run.violation = Violation{.oracle = in.at("oracle").get<std::string>(),
                              .detail = in.at("detail").get<std::string>(),
                              .step = number_field(in, "step"),
                              .at = SimTime{static_cast<std::int64_t>(number_field(in, "at_ns"))},
                              .node = HostId{number_field(in, "node")},
                              .property = in.value("property", ""),
                              .is_known = in.value("known_failure", false)};
  return run;
}

Latencies read_latencies(const json& in) {
  Latencies latencies;
  for (const json& bucket : in.at("histogram_us")) {
    require_field(bucket.at(0).is_number_unsigned() && bucket.at(1).is_number_unsigned(), "histogram_us");
    latencies.counts[bucket.at(0).get<std::int64_t>()] += bucket.at(1).get<std::uint64_t>();
  }
  return latencies;
}

Performance read_performance(const json& in) {
  Performance performance;
  performance.operations = number_field(in, "operations");
  performance.answers = number_field(in, "answers");
  for (const auto& type : in.at("messages").items())
    performance.count_messages(single_line(type.key()), number_field(in.at("messages"), type.key().c_str()));
  for (const auto& function : in.at("latencies").items())
    performance.latencies[single_line(function.key())] = read_latencies(function.value());
  performance.stable_latency = read_latencies(in.at("stable_latency"));
  return performance;
}

CampaignSum read_sum(const json& in) {
  CampaignSum sum;
  sum.runs = number_field(in, "runs");
  sum.first_seed = number_field(in, "first_seed");
  sum.last_seed = number_field(in, "last_seed");
  sum.violations = number_field(in, "violations");
  sum.unknown = number_field(in, "unknown");
  sum.events = number_field(in, "events");
  sum.acknowledged = number_field(in, "acknowledged");
  sum.simulated_ms = static_cast<std::int64_t>(number_field(in, "simulated_ms"));
  std::vector<Floor> floors;
  for (const auto& floor : in.at("floors").items())
    floors.push_back(
        {intern(floor.key()), number_field(floor.value(), "total"), number_field(floor.value(), "expected")});
  sum.floors.add_totals(floors, sum.runs, number_field(in, "thin"));
  for (const json& count : in.at("counts")) {
    const auto what = std::ranges::find(counted_names(), count.at("what").get<std::string>());
    require_field(what != counted_names().end(), "what");
    sum.counts.add(std::array{Count{static_cast<Counted>(what - counted_names().begin()),
                                    count.at("name").get<std::string>(), number_field(count, "total"),
                                    count.value("example", ""), count.value("group", "")}});
  }
  std::vector<MarkSum::Line> lines;
  for (const auto& mark : in.at("marks").items())
    lines.push_back(
        {intern(mark.key()), number_field(mark.value(), "runs"), number_field(mark.value(), "hits")});
  sum.marks = MarkSum(std::move(lines));
  if (in.contains("performance")) sum.performance = read_performance(in.at("performance"));
  return sum;
}

CampaignReport read_campaign(const json& in) {
  CampaignReport report;
  in.at("program").get_to(report.invocation.program);
  in.at("scenario").get_to(report.invocation.scenario);
  in.at("oracles_off").get_to(report.invocation.oracles_off);
  in.at("scenario_hash").get_to(report.scenario_hash);
  in.at("interrupted").get_to(report.was_interrupted);
  report.invocation.arguments = in.value("arguments", "");
  report.incomplete = in.value("incomplete", "");
  report.command_warnings = in.value("command_warnings", std::vector<std::string>());
  report.sum = read_sum(in);
  report.cost = {seconds_field(in, "wall_s"), seconds_field(in, "processor_s")};
  for (const json& run : in.at("bad_runs")) report.bad_runs.push_back(read_bad_run(run));
  if (!in.contains("shard")) return report;
  const json& shard = in.at("shard");
  report.shard = Shard{number_field(shard, "index"), number_field(shard, "count"),
                       number_field(shard, "campaign_seed"), number_field(shard, "campaign_runs")};
  require_field(report.shard->index >= 1 && report.shard->index <= report.shard->count &&
                    report.shard->count <= Shard::kCountMax,
                "shard");
  return report;
}

}  // namespace

std::expected<std::vector<CampaignReport>, std::string> read_results(const std::string& path) {
  const auto text = read_input(path, {"a file of results", 256});
  if (!text) return std::unexpected(text.error());
  try {
    const json results = json::parse(*text);
    std::vector<CampaignReport> reports;
    for (const json& campaign : results.at("campaigns")) reports.push_back(read_campaign(campaign));
    require_field(!reports.empty(), "campaigns");
    return reports;
  } catch (const std::exception& error) {
    return std::unexpected(fmt::format("{}: not a complete result of this version's `run --json`: {}", path,
                                       single_line(error.what())));
  }
}

}  // namespace pawl::sim
