#pragma once
// What the supervisor tells the simulated disk about a program's files, and what it asks about them. Files
// are known by their real inode numbers.

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace pawl::sim::external {

/// The unit in which the simulated disk allocates space and writes data back.
inline constexpr std::uint64_t kDiskBlockSize = 4096;

/// From `begin` up to, but without, `end`.
struct ByteRange {
  std::uint64_t begin = 0;
  std::uint64_t end = 0;
};

inline ByteRange blocks_around(ByteRange range) {
  return {range.begin - range.begin % kDiskBlockSize,
          range.end + (kDiskBlockSize - range.end % kDiskBlockSize) % kDiskBlockSize};
}

/// A name in the directory with this inode number.
struct NamePlace {
  std::uint64_t directory = 0;
  std::string name;
};

/// Wall times.
struct FileTimes {
  std::int64_t born = 0;
  std::int64_t accessed = 0;
  std::int64_t modified = 0;
  std::int64_t changed = 0;
};

/// As the programs of a container see it. The real owner of all files is the same.
struct FileOwner {
  std::uint32_t user = 0;
  std::uint32_t group = 0;
  bool operator==(const FileOwner&) const = default;
};

/// The times that a call sets. An absent one stays as it is.
struct TimeChange {
  /// Stands for the disk's present time.
  static constexpr std::int64_t kNow = INT64_MIN;
  std::optional<std::int64_t> accessed{};
  std::optional<std::int64_t> modified{};
};

/// A file as the real kernel describes it.
struct RealFile {
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  /// It has no name any more.
  bool is_deleted = false;
};

/// What a program is told about a file on the simulated disk, in place of the real values.
struct FileIdentity {
  std::uint64_t inode = 0;
  FileTimes times{};
  std::uint64_t allocated_bytes = 0;
  std::uint64_t subdirectory_count = 0;
  /// It is a symbolic link whose real target begins with the real path of the disk.
  bool is_link_to_disk = false;
  FileOwner owner{};
};

struct DiskSpace {
  std::uint64_t size = 0;
  std::uint64_t free = 0;
};

/// Knows the shared mappings of some processes.
class Mappers {
 public:
  virtual ~Mappers() = default;
  /// Calls ProcessDisk::may_have_written for this file, with all that it has not told yet.
  virtual void report_writes(std::uint64_t inode) = 0;
};

/// As the number of a sync: there is nothing to wait for.
inline constexpr std::uint64_t kNothingToSync = 0;

/// `call` is the name of the system call, for the evidence.
class ProcessDisk {
 public:
  virtual ~ProcessDisk() = default;

  /// One call may have added, replaced or removed these names, and no others.
  virtual void names_changed(std::string_view call, std::span<const NamePlace> places) = 0;
  /// At most these bytes are about to be written.
  virtual void will_write(std::string_view call, std::uint64_t inode, ByteRange range) = 0;
  virtual void resized(std::string_view call, std::uint64_t inode, std::uint64_t size) = 0;
  virtual void allocated(std::uint64_t inode, ByteRange range) = 0;
  virtual void freed(std::uint64_t inode, ByteRange range) = 0;
  /// From now on the file can change through memory, of which only the Mappers know.
  virtual void mapped(std::uint64_t inode) = 0;
  virtual void add_mappers(Mappers& mappers) = 0;
  virtual void remove_mappers(Mappers& mappers) = 0;
  /// These bytes may have changed through memory. Reporting more costs time, but never shows in a run.
  virtual void may_have_written(std::uint64_t inode, ByteRange range) = 0;
  /// 0 for a file that is gone for good.
  virtual std::uint64_t size_of(std::uint64_t inode) = 0;
  /// From now on the file may be read and written past the cache.
  virtual void opened_directly(std::uint64_t inode) = 0;
  /// The clean blocks within this range leave the cache.
  virtual void evict(std::uint64_t inode, ByteRange range) = 0;
  /// A descriptor of the file is about to be closed.
  virtual void closed(std::uint64_t inode) = 0;
  /// Its mode, its owner or its times have been set.
  virtual void attributes_changed(std::uint64_t inode, const TimeChange& times) = 0;
  virtual void set_owner(std::uint64_t inode, FileOwner owner) = 0;

  /// Starts to sync the file or directory with this inode number, or everything. Returns a number for
  /// Process::finish_syncs, or kNothingToSync. The others never decrease.
  virtual std::uint64_t sync(std::optional<std::uint64_t> inode) = 0;
  /// The same for only the blocks of a file that hold these bytes.
  virtual std::uint64_t sync_range(std::string_view call, std::uint64_t inode, ByteRange range) = 0;
  /// Adds the file's times to the sync of it that has just started. fdatasync and O_DSYNC leave them out.
  virtual void sync_times(std::uint64_t inode) = 0;

  /// Nothing if the file is not on this disk.
  virtual std::optional<FileIdentity> identity_of(const RealFile& file) = 0;
  virtual DiskSpace space() = 0;
  /// For how many of these bytes the disk is large enough. Throws CannotSimulate if it is too small and no
  /// scenario has set its size.
  virtual std::uint64_t room_for(std::uint64_t inode, ByteRange range) = 0;
  /// Throws CannotSimulate if the real file system has no room for so many bytes.
  virtual void require_real_space(std::uint64_t bytes) = 0;
  /// The same if a real call on the disk has returned this negative errno.
  virtual void check_real_result(std::int64_t result) = 0;
  /// How many bytes can be written at this offset without new space.
  virtual std::uint64_t allocated_from(std::uint64_t inode, std::uint64_t offset) = 0;
};

}  // namespace pawl::sim::external
