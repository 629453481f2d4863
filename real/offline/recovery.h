#pragma once
// `pawld recover --into NEW FOLDER...`: a new cluster of one node out of what is left of a cluster that has
// lost most of its folders for good, and so can agree to nothing any more.
//
// It goes on where the folder whose log goes farthest ends. If most of the old voters' folders are there,
// that log holds everything that was acknowledged (Raft thesis 3.6.1: whoever such a majority would elect
// does). Entries that were never committed are taken for done: those who asked were told that nobody knows.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "real/base/failure.h"
#include "real/base/progress.h"

namespace pawl::real {

struct Recovery {
  std::string into;
  /// Of nodes that do not run.
  std::vector<std::string> from;
  /// The directories may lack writes, even if they are those of a majority.
  bool is_stale = false;
  /// As in lost_writes.h.
  std::optional<std::uint64_t> skip;
  std::optional<std::uint64_t> epoch;
};

/// Reads what stands behind `recover`. Error kExitUsage.
std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words);

/// Fills the new folder and says what may be missing, and what to do next. The old folders stay as they are.
/// Errors: kExitData if the folders are of several clusters or `into` holds something, else those of the
/// first folder if none is sound.
std::expected<std::string, Failure> recover(const Recovery& recovery, ProgressReporter& progress);

}  // namespace pawl::real
