#pragma once
// The files of a real directory that plays a simulated disk: which real inode is which file, and what the
// simulator knows about each.

#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sim/linux/base/file_descriptor.h"
#include "sim/linux/disk/disk_image.h"

namespace pawl::sim::external {

/// A file, directory, symbolic link or socket.
struct TrackedFile {
  /// How directories refer to it.
  DirectoryEntry entry{};
  /// Keeps the content readable, and the inode number taken, after an unlink. Closed once it is forgotten.
  FileDescriptor descriptor{};
  std::uint64_t inode = 0;
  /// The real user and group with which it was made.
  std::pair<std::uint32_t, std::uint32_t> owner{};
  FileOwner shown_owner{};
  /// Its newest name, for the trace.
  FileId parent = 0;
  std::string name{};
  /// Its names, and its mentions in changes of names that are not durable yet.
  std::uint64_t reference_count = 0;
  std::uint64_t subdirectory_count = 0;
  FileTimes times{};
  WrittenRanges allocated{};
  /// As in FileMetadata.
  bool is_unchanged_copy = false;

  /// The real file holds `known`, except in `unknown` and `suspect`. So a new start need only rewrite those.
  FileContent known{};
  WrittenRanges unknown{};

  /// It can change through memory. Such writes are found by comparing `suspect` with `synced`.
  bool is_mapped = false;
  /// What may have been written through memory since it was last compared.
  WrittenRanges suspect{};
  /// Only if it is mapped: its content as of the last sync that has begun.
  FileContent synced{};
  /// Since its last sync.
  WrittenRanges dirty{};
  /// Bytes whose sync has failed. The cache counts them as clean, so no later sync writes them.
  WrittenRanges only_cached{};
  /// It has been opened with O_DIRECT, which reads and writes past the cache.
  bool is_direct = false;
  /// Its size without the writes that no sync has covered. A sync of a range makes at least this durable.
  std::uint64_t synced_size = 0;
  /// Both since its last sync: it has taken new space; it has been truncated to nothing.
  bool has_new_blocks = false;
  bool was_emptied = false;
  /// As in UnsyncedFile.
  std::vector<WriteRecord> writes{};
  WriteRecord last_resize{};

  FileId id() const { return entry.file; }
  bool is_directory() const { return entry.kind == DirectoryEntry::Kind::Directory; }
  /// In whole blocks.
  std::uint64_t allocated_bytes() const;
  /// These use the real file, and throw CannotSimulate.
  std::uint64_t size() const;
  bool has_name() const;
  FileMetadata metadata() const;
  /// What these ranges hold now, as far as they lie within `size` and outside `only_cached`.
  FileUpdate read_back(WrittenRanges ranges, std::uint64_t size) const;
  /// The blocks within these ranges that the real file has, and in which it differs from `content`.
  WrittenRanges blocks_unlike(const FileContent& content, const WrittenRanges& ranges) const;
  /// Works even if the program has made the file read-only.
  FileDescriptor open_for_writing() const;
  /// Makes the real file hold this.
  void rewrite(const FileContent& content);
};

/// The real files that an earlier machine has left, and their names.
struct OldFiles {
  DirectoryTree tree{};
  std::map<FileId, TrackedFile> files{};
};

/// Members throw CannotSimulate. Files keep their addresses until they are forgotten.
class FileTable {
 public:
  /// Tracks the root. `working_directory` is relative to it, such as "/data", or empty.
  FileTable(std::filesystem::path root, std::string working_directory);

  /// Makes the real files those of an image. The root holds `old`, of which only the differences cost time.
  void restore(const DiskImage& image, OldFiles old);
  /// Reads all files, and checks that restore() has missed nothing.
  void check_against(const DiskImage& image) const;
  /// The file that has this real name now, or null. An unknown one is tracked from now on, as born at `now`.
  TrackedFile* look_up(const TrackedFile& directory, const std::string& name, std::int64_t now);
  /// No name leads to it any more, and no power cut can bring one back. Programs may still have it open.
  void forget(FileId id);

  TrackedFile& at(FileId id) { return files_.at(id); }
  /// Null if it is unknown or forgotten.
  TrackedFile* find(std::uint64_t inode);
  /// Also a forgotten file. The caller must know that the inode is one of this disk.
  TrackedFile* find_open(std::uint64_t inode);
  const TrackedFile* find_real(const RealFile& file);
  /// Without the forgotten ones.
  std::map<FileId, TrackedFile>& all() { return files_; }
  const std::map<FileId, TrackedFile>& all() const { return files_; }

  /// As the user would write it: relative to the working directory if it lies there.
  std::string path_of(FileId directory, const std::string& name) const;
  std::string path_of(const TrackedFile& file) const { return path_of(file.parent, file.name); }

 private:
  TrackedFile& track(const TrackedFile* directory, const std::string& name, FileId id);
  void restore_names(const DiskImage& image, OldFiles& old);
  void adopt(const TrackedFile& directory, const std::string& name, TrackedFile old);
  void make_real_file(const TrackedFile& directory, const std::string& name, const DirectoryEntry& entry);

  std::filesystem::path root_;
  std::string working_directory_;
  std::uint64_t device_ = 0;
  FileId last_file_ = kRootDirectory;
  std::map<FileId, TrackedFile> files_;
  std::map<std::uint64_t, FileId> ids_by_inode_;
  /// By inode. An entry stays until a new file gets its inode.
  std::map<std::uint64_t, TrackedFile> forgotten_;
};

}  // namespace pawl::sim::external
