#include "sim/oracle/property_counts.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <optional>

#include "sim/base/strings.h"

namespace pawl::sim {
namespace {

/// By PropertyCount. They identify the counts, also in the result files of shards.
constexpr std::array<std::string_view, 7> kPropertyPrefixes{
    "property held: ",  "property failed: ",   "assertion reached: ",    "property named: ",
    "property known: ", "property violated: ", "property hides others: "};

std::optional<PropertyCount> property_count_of(const Floor& floor) {
  for (std::size_t i = 0; i < kPropertyPrefixes.size(); ++i)
    if (floor.what.starts_with(kPropertyPrefixes[i])) return static_cast<PropertyCount>(i);
  return std::nullopt;
}

}  // namespace

Floor property_count(PropertyCount what, std::string_view name, std::uint64_t runs) {
  return {intern(fmt::format("{}{}", kPropertyPrefixes[static_cast<std::size_t>(what)], single_line(name))),
          runs, 0};
}

bool is_property_count(const Floor& floor) { return property_count_of(floor).has_value(); }

std::string property_oracle(std::string_view name) {
  std::string oracle(kPropertyOraclePrefix);
  for (const char letter : single_line(name)) oracle += letter == ' ' || letter == ',' ? '-' : letter;
  return oracle;
}

std::vector<PropertyTally> property_tallies(const std::vector<Floor>& floors) {
  std::map<std::string_view, PropertyTally> by_name;
  for (const Floor& floor : floors) {
    const auto what = property_count_of(floor);
    if (!what) continue;
    const std::string_view name =
        floor.what.substr(kPropertyPrefixes[static_cast<std::size_t>(*what)].size());
    PropertyTally& tally = by_name.try_emplace(name, PropertyTally{std::string(name)}).first->second;
    switch (*what) {
      case PropertyCount::Held: tally.held = floor.is; break;
      case PropertyCount::Failed: tally.failed = floor.is; break;
      case PropertyCount::Reached: tally.is_missed = floor.is == 0; break;
      case PropertyCount::Named: tally.is_named = true; break;
      case PropertyCount::Known: tally.is_known = true; break;
      case PropertyCount::Violated: tally.is_violated = true; break;
      case PropertyCount::Hides: tally.hides_others = true; break;
    }
  }
  std::vector<PropertyTally> tallies;
  tallies.reserve(by_name.size());
  for (auto& [name, tally] : by_name) {
    tally.is_missed = tally.is_missed && tally.failed == 0 && tally.held == 0;
    tallies.push_back(std::move(tally));
  }
  std::ranges::sort(tallies, {},
                    [](const PropertyTally& each) { return std::pair(!each.is_named, each.name); });
  return tallies;
}

PropertyTally violated_property(const std::vector<Floor>& floors_of_run) {
  for (PropertyTally& tally : property_tallies(floors_of_run))
    if (tally.is_violated) return std::move(tally);
  return {};
}

std::string_view property_status(const PropertyTally& tally) {
  if (tally.failed > 0) return tally.is_known ? "known failure" : "FAILED";
  return tally.held > 0 ? "held" : "not reached";
}

std::string property_runs_text(const PropertyTally& tally, std::uint64_t runs) {
  const std::uint64_t rest = runs - std::min(runs, tally.held + tally.failed);
  return fmt::format("held in {} of {} runs{}{}{}", tally.held, runs,
                     tally.failed == 0 ? "" : fmt::format(", failed in {}", tally.failed),
                     rest == 0 ? "" : fmt::format(", not reached in {}", rest),
                     tally.is_known && tally.failed == 0 ? "; it is marked as a known failure" : "");
}

std::string property_table(const std::vector<Floor>& totals, std::uint64_t runs) {
  const std::vector<PropertyTally> tallies = property_tallies(totals);
  if (tallies.empty() || !tallies.front().is_named) return {};
  std::string table;
  for (const PropertyTally& tally : tallies)
    table +=
        fmt::format("  {:13}  {}: {}\n", property_status(tally), tally.name, property_runs_text(tally, runs));
  return table;
}

}  // namespace pawl::sim
