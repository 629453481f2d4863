#include "sim/run/coverage_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <span>

namespace pawl::sim {
namespace {

constexpr std::size_t kFunctionsNamedMax = 3;

struct FunctionGroup {
  std::vector<std::string> run;
  std::vector<std::string> never_run;
};

std::map<std::string, FunctionGroup> function_groups(const CountSum& counts) {
  std::map<std::string, FunctionGroup> groups;
  for (const Count& function : counts.of(Counted::Functions))
    (function.total > 0 ? groups[function.group].run : groups[function.group].never_run)
        .push_back(function.name);
  return groups;
}

}  // namespace

std::string coverage_summary(const std::string& scenario, const CountSum& counts) {
  std::size_t run = 0;
  std::size_t all = 0;
  std::string lines;
  for (const auto& [name, group] : function_groups(counts)) {
    const std::span<const std::string> never = group.never_run;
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

std::string coverage_table(const CountSum& counts) {
  std::string table;
  for (const auto& [name, group] : function_groups(counts)) {
    for (const std::string_view function : group.run) table += fmt::format("ran\t{}\t{}\n", name, function);
    for (const std::string_view function : group.never_run)
      table += fmt::format("never\t{}\t{}\n", name, function);
  }
  return table;
}

}  // namespace pawl::sim
