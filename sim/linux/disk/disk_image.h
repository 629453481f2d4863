#pragma once
// What is durable of a node's working directory, and what a power cut leaves of the rest. Names and each
// file's data reach the disk separately.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sim/choice/stream.h"
#include "sim/linux/disk/file_content.h"
#include "sim/linux/disk/losses.h"
#include "sim/linux/disk/names.h"
#include "sim/linux/disk/process_disk.h"
#include "sim/linux/disk/written_ranges.h"

namespace pawl::sim::external {

/// A crash never loses a change to this.
struct FileMetadata {
  std::uint32_t mode = 0;
  FileTimes times{};
  /// The bytes that can be written on a full disk.
  WrittenRanges allocated{};
  FileOwner owner{};
  /// It is one of the scenario's `files`, and no program has changed its content.
  bool is_unchanged_copy = false;
};

/// What one or more syncs make durable.
struct DiskWrite {
  /// In order. Some may be durable already.
  std::vector<NameChange> names{};
  /// In order.
  std::vector<std::pair<FileId, FileUpdate>> files{};
  /// No durable name leads to these any more, and none will.
  std::vector<FileId> deleted{};
  /// Only with a sync of everything.
  std::map<FileId, FileMetadata> metadata{};
  /// For the trace.
  std::string description{};
};

/// Which of the unsynced changes survive a power cut.
enum class Survivors : std::uint8_t { Drawn, None, All };

/// What the node's machine knew when it lost its power, and did not know to be durable.
struct UnsyncedChanges {
  FileSystem rules = FileSystem::Posix;
  /// In order.
  std::vector<NameChange> names{};
  /// The numbers of those that a sync under way covers.
  std::set<std::uint64_t> syncing_names{};
  /// Changes from this number on cannot survive, because they wait for data that has not been written.
  std::uint64_t first_impossible_name = UINT64_MAX;
  std::map<FileId, UnsyncedFile> files{};
  /// Data that is in the image, but may turn into zeros (write_backs.h).
  std::map<FileId, UnsyncedFile> unmarked{};
  std::map<FileId, FileMetadata> metadata{};
  /// The program has ended by itself on corrupt data, so an operator restores that data.
  bool has_refused_corruption = false;
  Survivors survivors = Survivors::Drawn;
  /// If set, the survivors are drawn from this seed, and not from the run's choices.
  std::optional<std::uint64_t> survival_seed{};
};

/// A sector, or the part of it that the file had, which has changed on the disk.
struct CorruptSector {
  FileId file = 0;
  std::size_t offset = 0;
  std::string sound;
  std::string corrupt;
  /// For the trace, such as "has a flipped bit".
  std::string_view defect;
};

struct DiskImage {
  DirectoryTree tree{};
  /// A file that is missing here is empty.
  std::map<FileId, FileContent> contents{};
  /// May lack a file.
  std::map<FileId, FileMetadata> metadata{};
  /// The highest that the image has seen.
  FileId last_file = kRootDirectory;
  std::uint64_t last_change = 0;
  /// The numbers of the changes of names that have become durable since the last crash.
  std::set<std::uint64_t> applied_changes{};
  /// A fault has replaced this directory by an empty or an old one.
  bool was_replaced = false;
  /// Only between hold_unsynced() and crash().
  UnsyncedChanges unsynced{};
  /// As of the last crash, oldest first. A sector that the node has rewritten is no longer among them.
  std::vector<CorruptSector> corrupt_sectors{};
  /// The last crash ended with a repair.
  bool was_repaired = false;
  /// What the last crash has destroyed.
  std::vector<Loss> losses{};

  /// What the last crash left corrupt or has repaired, for the trace.
  std::vector<std::string> describe_corruption() const;

  // For Disk (sim/world/disk.h) and the faults of data directories.
  void apply(DiskWrite&& write);
  void hold_unsynced(UnsyncedChanges&& changes) { unsynced = std::move(changes); }
  /// By default everything that was not synced is lost.
  void crash(const DiskWrite* interrupted, Stream& choices);
  /// Corrupts one sector of a file that a program has written. False if there is none, or right after a
  /// repair.
  bool suffer(Stream& choices);
  bool become_old(const DiskImage&) { return was_replaced = true; }
};

}  // namespace pawl::sim::external
