#include "sim/programs/cli/consistency_models.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <string_view>

#include "checker/transactions/level.h"

namespace pawl::sim::external {
namespace {

using checker::Level;

struct ConsistencyModel {
  std::string_view name;
  /// The strongest level that the model implies.
  Level level;
  /// A level that implies the model.
  Level implied_by;
};

std::vector<ConsistencyModel> consistency_models() {
  std::vector<ConsistencyModel> models;
  const auto add = [&](Level level, Level implied_by, std::initializer_list<std::string_view> names) {
    for (const std::string_view name : names) models.push_back({name, level, implied_by});
  };
  for (const Level level : checker::all_levels()) add(level, level, {checker::level_name(level)});
  for (const auto& [name, level] : checker::other_level_names()) add(level, level, {name});
  add(Level::ReadUncommitted, Level::SessionSnapshotIsolation, {"strong-session-read-uncommitted"});
  add(Level::ReadUncommitted, Level::StrongSnapshotIsolation, {"strong-read-uncommitted"});
  add(Level::ReadCommitted, Level::SessionSnapshotIsolation, {"strong-session-read-committed"});
  add(Level::ReadCommitted, Level::StrongSnapshotIsolation, {"strong-read-committed"});
  add(Level::ReadCommitted, Level::Serializable, {"update-serializable", "PL-3U"});
  add(Level::ReadCommitted, Level::SnapshotIsolation,
      {"cursor-stability", "monotonic-view", "monotonic-snapshot-read", "consistent-view",
       "forward-consistent-view", "PL-CS", "PL-2L", "PL-MSR", "PL-2+", "PL-FCV"});
  add(Level::ReadAtomic, Level::SnapshotIsolation,
      {"causal-cerone", "parallel-snapshot-isolation", "prefix", "ROLA"});
  return models;
}

}  // namespace

std::expected<LevelToCheck, std::string> strongest_level(const std::vector<std::string>& models) {
  const std::vector<ConsistencyModel> known = consistency_models();
  std::vector<ConsistencyModel> wanted;
  for (const std::string& name : models) {
    const auto found = std::ranges::find(known, name, &ConsistencyModel::name);
    if (found != known.end()) {
      wanted.push_back(*found);
      continue;
    }
    std::vector<std::string_view> names;
    for (const ConsistencyModel& model : known)
      if (!model.name.starts_with("PL-")) names.push_back(model.name);
    return std::unexpected(
        fmt::format("there is no consistency model '{}'; the models are: {}", name, fmt::join(names, ", ")));
  }
  for (const ConsistencyModel& model : wanted) {
    if (!std::ranges::all_of(wanted,
                             [&](const auto& other) { return checker::implies(model.level, other.level); }))
      continue;
    const auto unchecked = std::ranges::find_if(
        wanted, [&](const auto& other) { return !checker::implies(model.level, other.implied_by); });
    return LevelToCheck{std::string(checker::level_name(model.level)),
                        std::string(unchecked == wanted.end() ? "" : unchecked->name)};
  }
  return std::unexpected(
      fmt::format("none of the consistency models '{}' implies all the others; check one at a time",
                  fmt::join(models, ",")));
}

}  // namespace pawl::sim::external
