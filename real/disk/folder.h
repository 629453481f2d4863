#pragma once
// A node's data folder: whose it is, and that only one process has it.
//
//   DIR/LOCK       locked (flock) by the process that uses the folder
//   DIR/identity   text: format, cluster, node, state, checksum; replaced whole
//   DIR/members    text: the members of its cluster (members_file.h)
//   DIR/marks      text: where its files lie (folder_marks.h)
//   DIR/source     text: the cluster from which this one was restored (real/peers/kept_cluster.h)
//   DIR/earlier-cluster, DIR/yielded-to, DIR/replaced-by, DIR/first-admin, DIR/succession
//                  text: as in core/identity/known_cluster.h
//   DIR/backed-up  text: when the last backup was stored (real/backup/last_backup.h)
//   DIR/log/       the log (core/journal)
//   DIR/rows/      the rows, in RocksDB or SQLite
//   DIR/reserve    room that is put by (room.h)
//   DIR/outvoted   text: its rows were not those of the others (real/healing/outvoted.h)
//   DIR/damaged/   what was here when the disk damaged it (real/healing/renewal.h)
//
// docs/internals/storage.md says what is in them. A folder of another cluster, another node or another format
// is refused before anything in it is touched.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/feature_level.h"
#include "core/base/ids.h"
#include "real/base/failure.h"
#include "real/base/storage_kind.h"

namespace pawl::real {

struct Identity {
  ClusterId cluster;
  NodeId node;
  StorageKind storage = StorageKind::RocksDb;
  bool operator==(const Identity&) const = default;
};

/// The whole text of a small file, normalized (core/unicode/decoder.h); none if there is no such file.
std::expected<std::optional<std::string>, Failure> read_file(const std::string& path);

class Folder {
 public:
  /// Makes or opens the folder, locks it and checks that it is `identity`'s. Errors: kExitTryLater if another
  /// process has it, kExitData if it is another's or damaged, kExitCannotCreate if it cannot be made or
  /// written. With StorageKind::Memory the result is always new, has an empty path and discards writes;
  /// `path` may be empty, and must not be a data directory.
  static std::expected<Folder, Failure> open(const std::string& path, Identity identity);

  /// Format 1 has other files than all later formats (real/offline/format1).
  enum class Layout : std::uint8_t { Current, Format1 };

  /// Opens the data directory of any stopped node, and changes nothing in it. It may also have a
  /// format that open() refuses until it is migrated. Errors: as with open().
  static std::expected<Folder, Failure> look(const std::string& path, Layout layout = Layout::Current);

  Folder(Folder&& other) noexcept;
  Folder& operator=(Folder&&) = delete;
  ~Folder();

  /// Where log and rows are to be. If is_new, nothing is there yet and the node's whole state is to be made.
  std::string log_path() const { return path_ + "/log"; }
  std::string rows_path() const { return path_ + "/rows"; }
  bool is_new() const { return is_new_; }
  Identity identity() const { return identity_; }
  StorageKind storage() const { return identity_.storage; }
  bool is_in_memory() const { return storage() == StorageKind::Memory; }

  /// A file of the folder itself. `write` replaces it so that after a crash the old or the new text is there,
  /// whole.
  std::string path_of(const std::string& name) const { return path_ + "/" + name; }
  const std::string& path() const { return path_; }
  std::expected<std::string, Failure> read(const std::string& name) const;
  std::expected<void, Failure> write(const std::string& name, const std::string& text) const;

  /// Only those of which nobody was told anything. Error: kExitCannotCreate.
  std::expected<void, Failure> remove_log_and_rows() const;

  /// The feature level that a binary must support to open the directory. It is stored as the format number.
  /// Below kOldestLevel only after look().
  FeatureLevel level() const { return level_; }
  std::expected<void, Failure> raise_level(FeatureLevel to);

  /// Log and rows stand, durably: from now on a folder without them is damaged and not new.
  std::expected<void, Failure> mark_ready();
  /// Whether that is what the file `identity` of a current and ready folder holds. Any thread.
  bool is_its_identity(std::string_view text) const;

 private:
  static std::expected<Folder, Failure> in_memory(const std::string& path, Identity identity);

  Folder(std::string path, Identity identity, int lock)
      : path_(std::move(path)), identity_(identity), lock_(lock) {}

  std::string path_;
  Identity identity_;
  int lock_ = -1;
  bool is_new_ = false;
  FeatureLevel level_ = kOldestLevel;
};

}  // namespace pawl::real
