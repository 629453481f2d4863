#pragma once
// Directories, changes to their names, and the order in which those may reach the disk.

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace pawl::sim::external {

/// Of a file or a directory. It stays the same across crashes.
using FileId = std::uint64_t;
inline constexpr FileId kRootDirectory = 1;

enum class FileSystem : std::uint8_t {
  /// A name is durable once its own directory is synced. Unsynced data may leave zeros.
  Posix,
  /// Changes of names reach the disk in order. A file's sync covers its name, and any directory's covers all.
  /// The data of a file that replaces another reaches the disk before the rename, but see write_backs.h.
  Ext4,
};

struct DirectoryEntry {
  enum class Kind : std::uint8_t { File, Directory, Symlink, Socket, Pipe };
  Kind kind = Kind::File;
  FileId file = 0;
  std::string link_target{};
  /// The real target is the disk's real path, which differs from start to start, and then `link_target`.
  bool is_link_to_disk = false;
  bool operator==(const DirectoryEntry&) const = default;
};

/// The entries of each directory by name. A directory that is missing here is empty.
using DirectoryTree = std::map<FileId, std::map<std::string, DirectoryEntry>>;

struct NameEdit {
  FileId directory = 0;
  std::string name;
  std::optional<DirectoryEntry> before;
  std::optional<DirectoryEntry> after;
};

/// What one system call did. It reaches the disk whole or not at all.
struct NameChange {
  /// Grows from change to change, also across crashes.
  std::uint64_t number = 0;
  std::vector<NameEdit> edits;
  /// For the evidence, such as "the rename of a to b, made by renameat at 3.2 s".
  std::string description{};
  /// For the evidence: the path of a directory whose sync would make it durable.
  std::string directory{};
};

std::optional<DirectoryEntry> entry_in(const DirectoryTree& tree, FileId directory, const std::string& name);
void apply_change(const NameChange& change, DirectoryTree& tree);
/// All that can be reached from the root, by relative path. A directory sorts before what it holds.
std::map<std::string, DirectoryEntry> paths_in(const DirectoryTree& tree);

/// Marks the changes that must reach the disk with those that are marked. `changes` are in order.
void mark_predecessors(const std::vector<NameChange>& changes, FileSystem rules, std::vector<bool>& marked);

}  // namespace pawl::sim::external
