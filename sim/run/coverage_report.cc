#include "sim/run/coverage_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <span>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

// The name identifies these counts, also in the result files of shards.
constexpr std::string_view kFunctionCountPrefix = "function: ";
constexpr std::string_view kGroupEnd = " | ";
constexpr std::size_t kFunctionsNamedMax = 3;

struct FunctionGroup {
  std::vector<std::string_view> run;
  std::vector<std::string_view> never_run;
};

std::map<std::string_view, FunctionGroup> function_groups(const std::vector<Floor>& totals) {
  std::map<std::string_view, FunctionGroup> groups;
  for (const Floor& floor : totals) {
    const std::size_t end = floor.what.find(kGroupEnd);
    if (!floor.what.starts_with(kFunctionCountPrefix) || end == std::string_view::npos) continue;
    FunctionGroup& group = groups[floor.what.substr(0, end).substr(kFunctionCountPrefix.size())];
    (floor.is > 0 ? group.run : group.never_run).push_back(floor.what.substr(end + kGroupEnd.size()));
  }
  return groups;
}

}  // namespace

Floor function_count(std::string_view group, std::string_view name, bool has_run) {
  return {intern(single_line(fmt::format("{}{}{}{}", kFunctionCountPrefix, group, kGroupEnd, name))),
          has_run ? 1U : 0U, 0};
}

std::string coverage_summary(const std::string& scenario, const std::vector<Floor>& totals) {
  std::size_t run = 0;
  std::size_t all = 0;
  std::string lines;
  for (const auto& [name, group] : function_groups(totals)) {
    const std::span<const std::string_view> never = group.never_run;
    run += group.run.size();
    all += group.run.size() + never.size();
    if (never.empty()) continue;
    lines += fmt::format("  {:>5} of {:<5} {}: {}{}\n", never.size(), group.run.size() + never.size(), name,
                         fmt::join(never.first(std::min(never.size(), kFunctionsNamedMax)), ", "),
                         never.size() > kFunctionsNamedMax ? ", ..." : "");
  }
  if (all == 0) return {};
  return fmt::format("{}: {} of {} functions ran{}\n{}", scenario, run, all,
                     lines.empty() ? "" : "; these never did, and --coverage-out lists them all:", lines);
}

std::string coverage_table(const std::vector<Floor>& totals) {
  std::string table;
  for (const auto& [name, group] : function_groups(totals)) {
    for (const std::string_view function : group.run) table += fmt::format("ran\t{}\t{}\n", name, function);
    for (const std::string_view function : group.never_run)
      table += fmt::format("never\t{}\t{}\n", name, function);
  }
  return table;
}

}  // namespace pawl::sim
