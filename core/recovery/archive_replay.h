#pragma once
// Builds the state of every group at a moment of an archive. All input is validated.
//
// With one group, every entry is a moment. With several, the moments are the cuts. A time stands for the last
// moment that has no later write.

#include <optional>
#include <string>
#include <vector>

#include "core/recovery/archive.h"
#include "core/recovery/later_values.h"
#include "core/recovery/value_store.h"

namespace pawl::recovery {

enum class ArchiveGoal : std::uint8_t {
  Restore,  ///< Reads on to the end of the archive, and fills `later`.
  Export,   ///< Reads on to the next moment, and fills `next_states` and `deleted`.
};

struct ArchivedState {
  /// That of the base, with the feature level of the moment and the addresses of all later members.
  v1::BackupHeader header;
  /// By group, as BackupReplay::Cut has them.
  std::vector<GroupState> states;
  std::uint64_t sequences = 0;
  std::uint64_t keys = 0;
  /// The time of the moment, in microseconds since 1970.
  std::uint64_t time_us = 0;

  LaterValues later;
  /// A moment that has every write up to the requested time; empty if `states` have.
  std::vector<GroupState> next_states;
  /// The sequences that were deleted or rewound between the two moments, with their last values, in their
  /// order.
  std::vector<machine::Sequence> deleted;
  /// Sentences about damage that has not changed the state.
  std::vector<std::string> warnings;
};

/// Without `time_us`, it takes the end of the archive.
Result<ArchivedState> replay_archive(ArchiveReader& reader, std::optional<std::uint64_t> time_us,
                                     ArchiveGoal goal, ValueStore& values);

struct ArchiveCoverage {
  /// The periods that can be restored, in ascending order and in microseconds since 1970.
  std::vector<std::pair<std::uint64_t, std::uint64_t>> periods;
  std::vector<std::string> damage;
};

/// Loads every base, applies the entries that follow it, and compares the state hashes.
ArchiveCoverage check_archive(ArchiveReader& reader, const std::function<ValueStore&()>& fresh_values);

}  // namespace pawl::recovery
