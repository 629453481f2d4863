#include "checker/transactions/level.h"

#include <array>

namespace pawl::checker {
namespace {

// Levels are points of a grid: what one transaction may see of another, and which order they must keep.
struct Named {
  Level level;
  std::string_view name;
  int isolation;
  int order;
};

constexpr std::array<Named, kLevelCount> kLevels = {{
    {Level::ReadUncommitted, "read-uncommitted", 0, 0},
    {Level::ReadCommitted, "read-committed", 1, 0},
    {Level::MonotonicAtomicView, "monotonic-atomic-view", 2, 0},
    {Level::ReadAtomic, "read-atomic", 3, 0},
    {Level::SnapshotIsolation, "snapshot-isolation", 4, 0},
    {Level::SessionSnapshotIsolation, "strong-session-snapshot-isolation", 4, 1},
    {Level::StrongSnapshotIsolation, "strong-snapshot-isolation", 4, 2},
    {Level::Serializable, "serializable", 5, 0},
    {Level::SessionSerializable, "strong-session-serializable", 5, 1},
    {Level::StrictSerializable, "strict-serializable", 5, 2},
}};

constexpr std::array<Level, kLevelCount> kAll = [] {
  std::array<Level, kLevelCount> all{};
  for (std::size_t i = 0; i < kLevelCount; ++i) all[i] = kLevels[i].level;
  return all;
}();

constexpr auto kOtherNames = std::to_array<OtherLevelName>({
    // It differs from serializability only in reads of predicates.
    {"repeatable-read", Level::Serializable},
    {"conflict-serializable", Level::Serializable},
    {"view-serializable", Level::Serializable},
    {"session-serializable", Level::SessionSerializable},
    {"strong-serializable", Level::StrictSerializable},
    {"1SR", Level::Serializable},
    {"PL-1", Level::ReadUncommitted},
    {"PL-2", Level::ReadCommitted},
    {"PL-SI", Level::SnapshotIsolation},
    {"PL-2.99", Level::Serializable},
    {"PL-3", Level::Serializable},
    {"PL-SS", Level::StrictSerializable},
});

const Named& named(Level level) { return kLevels[static_cast<std::size_t>(level)]; }

}  // namespace

std::span<const Level> all_levels() { return kAll; }

std::string_view level_name(Level level) { return named(level).name; }

std::optional<Level> level_of(std::string_view name) {
  for (const Named& each : kLevels) {
    if (each.name == name) return each.level;
  }
  for (const OtherLevelName& each : kOtherNames) {
    if (each.name == name) return each.level;
  }
  return std::nullopt;
}

std::span<const OtherLevelName> other_level_names() { return kOtherNames; }

bool implies(Level a, Level b) {
  return named(a).isolation >= named(b).isolation && named(a).order >= named(b).order;
}

}  // namespace pawl::checker
