#include "sim/oracle/property_counts.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/base/strings.h"

namespace pawl::sim {

std::string property_oracle(std::string_view name) {
  std::string oracle(kPropertyOraclePrefix);
  for (const char letter : single_line(name)) oracle += letter == ' ' || letter == ',' ? '-' : letter;
  return oracle;
}

std::vector<PropertyTally> property_tallies(const CountSum& counts) {
  std::vector<PropertyTally> tallies;
  // Each run counts this for each of its properties.
  for (const Count& held : counts.of(Counted::PropertyHeld)) {
    const auto total = [&](Counted what) { return counts.total(what, held.name); };
    const std::uint64_t failed = total(Counted::PropertyFailed);
    tallies.push_back({held.name, held.total, failed, total(Counted::PropertyNamed) > 0,
                       total(Counted::PropertyKnown) > 0,
                       total(Counted::PropertyRequired) > 0 && held.total + failed == 0});
  }
  for (const Count& answers : counts.of(Counted::PropertyAnswers))
    if (const auto tally = std::ranges::find(tallies, answers.name, &PropertyTally::name);
        tally != tallies.end())
      tally->answers = answers.total;
  std::ranges::sort(tallies, {},
                    [](const PropertyTally& each) { return std::pair(!each.is_named, each.name); });
  return tallies;
}

std::string_view property_status(const PropertyTally& tally) {
  if (tally.failed > 0) return tally.is_known ? "known failure" : "FAILED";
  return tally.held > 0 ? "held" : "not reached";
}

std::string property_runs_text(const PropertyTally& tally, std::uint64_t runs) {
  const std::uint64_t rest = runs - std::min(runs, tally.held + tally.failed);
  return fmt::format(
      "held in {} of {} runs{}{}{}{}", tally.held, runs,
      tally.failed == 0 ? "" : fmt::format(", failed in {}", tally.failed),
      rest == 0 ? "" : fmt::format(", not reached in {}", rest),
      tally.answers ? fmt::format("; it answered {} time{}", *tally.answers, tally.answers == 1 ? "" : "s")
                    : "",
      tally.is_known && tally.failed == 0 ? "; it is marked as a known failure" : "");
}

std::string property_table(const CountSum& counts, std::uint64_t runs) {
  const std::vector<PropertyTally> tallies = property_tallies(counts);
  if (tallies.empty() || !tallies.front().is_named) return {};
  std::string table;
  for (const PropertyTally& tally : tallies)
    table +=
        fmt::format("  {:13}  {}: {}\n", property_status(tally), tally.name, property_runs_text(tally, runs));
  return table;
}

}  // namespace pawl::sim
