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
#include <set>
#include <span>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "real/base/failure.h"
#include "real/base/progress.h"
#include "real/disk/store.h"
#include "real/offline/recovered_store.h"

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
  /// The back end of the new directory.
  std::optional<StorageKind> storage;
  /// Only for a restore: the members of the new cluster; empty for a single node.
  AddressBook members;
};

/// Reads what stands behind `recover`. Error kExitUsage.
std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words);

/// Fills the new folder and says what may be missing, and what to do next. The old folders stay as they are.
/// Errors: kExitData if the folders are of several clusters or `into` holds something, else those of the
/// first folder if none is sound.
std::expected<std::string, Failure> recover(const Recovery& recovery, ProgressReporter& progress);

// The steps that `pawld restore` shares.

struct RecoverySyntax {
  std::string_view usage;
  /// The error if only options are given.
  std::string_view no_source;
  /// It takes --members, and - as a source.
  bool is_restore = false;
};
std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words,
                                               const RecoverySyntax& syntax);

/// The flag that pawld needs for this back end, with a leading space; empty for the default.
std::string storage_flag(StorageKind storage);

inline constexpr const char* kLastKnownFile = "recovered-sequences";

/// The state of every group, and what is known about its completeness.
struct Recovered {
  std::vector<Store::State> states;
  /// The groups that may lack acknowledged writes.
  std::vector<std::size_t> stale;
  std::set<std::uint64_t> absent_voters;
  /// Some directory is a copy, whose age only the operator knows.
  bool has_copies = false;
  std::uint64_t sequences = 0;
  std::uint64_t remembered = 0;
  std::uint64_t keys = 0;
  SettledHolds holds;
  /// All groups are as of one instant, so they agree on every range.
  bool is_one_instant = false;
  /// Set if the states have cold values.
  Store::LoadValue load_value;
  FeatureLevel level = kBaseLevel;
  std::optional<std::uint64_t> counter_base;
  /// The contents of kLastKnownFile.
  std::string last_known;
};

/// Applies lost_writes.h to states whose holds are settled.
std::expected<void, Failure> prevent_repeats(Recovered& recovered, const Recovery& recovery);

}  // namespace pawl::real
