#pragma once
// How isolated transactions are: the levels that a history of them is held against, and which of them
// follows from which.

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

namespace pawl::checker {

/// Each forbids what docs/checker/models.md says. Session forms add the order of each process,
/// strong forms real time.
enum class Level : std::uint8_t {
  ReadUncommitted,
  ReadCommitted,
  MonotonicAtomicView,
  ReadAtomic,
  SnapshotIsolation,
  SessionSnapshotIsolation,
  StrongSnapshotIsolation,
  Serializable,
  SessionSerializable,
  StrictSerializable,
};
inline constexpr std::size_t kLevelCount = 10;

/// All levels, none before one that follows from it.
std::span<const Level> all_levels();

/// `snapshot-isolation`, `strict-serializable`, ...
std::string_view level_name(Level level);
/// Also takes other_level_names().
std::optional<Level> level_of(std::string_view name);

struct OtherLevelName {
  std::string_view name;
  Level level;
};
/// What Elle and Adya also call a level, or one that forbids the same in histories without predicates.
std::span<const OtherLevelName> other_level_names();

/// True if every history of level `a` is one of level `b`; of each level itself, too.
bool implies(Level a, Level b);

}  // namespace pawl::checker
