#pragma once
// `pawld recover --into NEW FOLDER...`: a new cluster of one node out of what is left of a cluster that has
// lost most of its folders for good, and so can agree to nothing any more.
// core/recovery/rebuild.h decides what it holds.

#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/identity/succession.h"
#include "core/recovery/rebuild.h"
#include "real/backup/value_spill.h"
#include "real/base/failure.h"
#include "real/base/progress.h"
#include "real/disk/store.h"

namespace pawl::real {

struct Recovery {
  std::string into;
  /// Of nodes that do not run.
  std::vector<std::string> from;
  /// The directories may lack writes, even if they are those of a majority.
  bool is_stale = false;
  /// The operator confirms that no node ran after its directory was copied. `is_stale` overrides that.
  bool are_copies_final = false;
  /// The new cluster replaces no other (core/identity/succession.h).
  bool is_drill = false;
  /// As in core/recovery/lost_writes.h.
  std::optional<std::uint64_t> skip;
  std::optional<std::uint64_t> epoch;
  std::optional<Duration> longest_lease;
  /// The moment of an archive, in microseconds since 1970.
  std::optional<std::uint64_t> until_us;
  /// The new cluster's group count, if it is to change.
  std::optional<std::uint64_t> groups;
  /// The new cluster's flag of that name, which a change of the group count is checked against.
  std::optional<std::uint64_t> remembered_free_keys;
  /// The back end of the new directory.
  std::optional<StorageKind> storage;
  /// The members of the new cluster; empty for a single node.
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
  /// It takes - as a source.
  bool is_restore = false;
};
std::expected<Recovery, Failure> read_recovery(std::span<const char* const> words,
                                               const RecoverySyntax& syntax);

/// The flag that pawld needs for this back end, with a leading space; empty for the default.
std::string storage_flag(StorageKind storage);

inline constexpr const char* kLastKnownFile = "recovered-sequences";

using recovery::Recovered;

recovery::RebuildOptions rebuild_options(const Recovery& recovery, std::optional<WallTime> taken_at);
identity::Succession succession_of(const Recovery& recovery, const identity::Ancestry& source);
/// Applies --groups, and returns what the operator must know about the change.
std::expected<std::string, Failure> change_group_count(Recovered& recovered, const Recovery& recovery,
                                                       ProgressReporter& progress);
/// The failure of `values` if it has one, because that is the cause of any other.
std::expected<Recovered, Failure> check_rebuilt(recovery::Result<Recovered> rebuilt,
                                                const backup::ValueSpill& values);

}  // namespace pawl::real
