#pragma once
// Calls that change or sync the content of files on the simulated disk. The kernel makes the changes; the
// simulator decides when they are durable, and whether there is space for them.

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/linux/files/mapped_writes.h"
#include "sim/linux/files/paths.h"

namespace pawl::sim::external {

struct FileSync {
  int descriptor = 0;
  std::uint64_t inode = 0;
  /// As in fsync, but not in fdatasync.
  bool has_times = false;
};

class Files {
 public:
  struct Parts : IoParts {
    ProcessDisk& disk;
    Paths& paths;
    MappedWrites& mapped_writes;
  };

  explicit Files(const Parts& parts) : parts_(parts) {}

  /// The thread is at a write to this data file.
  void write(Thread& thread, const OpenFile& file);
  /// Tells the disk of a write that is about to be made. Returns for how many of its bytes there is space.
  std::uint64_t admit_write(std::string_view call, const OpenFile& file, ByteRange range);
  /// Needs real paths.
  void truncate(Thread& thread);
  void allocate(Thread& thread);
  void seek_data_or_hole(Thread& thread);
  /// For an F_SETFL with O_DIRECT or O_NOATIME.
  void set_flags(Thread& thread);
  void get_flags(Thread& thread);
  /// The program has asked for O_DIRECT on this descriptor of a data file.
  void make_direct(Thread& thread, int descriptor);
  /// For POSIX_FADV_DONTNEED.
  void evict(Thread& thread);
  void map(Thread& thread);
  void make_writable(Thread& thread);
  void sync_file(Thread& thread);
  void sync_all(Thread& thread);
  void sync_mappings(Thread& thread);
  /// Answers the call with 0 once these files are durable.
  void sync_files(Thread& thread, std::span<const FileSync> syncs);
  /// Fails the call because of a fault of the disk.
  void fail(Thread& thread, int error);

  // As in Process.
  void finish_syncs(std::uint64_t number);
  void fail_disk();
  void fail_syncs(std::span<const std::uint64_t> inodes);
  void set_disk_full(bool is_full, bool lacks_inodes) {
    is_disk_full_ = is_full;
    lacks_inodes_ = lacks_inodes;
  }
  bool lacks_inodes() const { return lacks_inodes_; }
  bool is_disk_full() const { return is_disk_full_; }
  /// When a call last failed or fell short because of a fault of the disk.
  std::optional<std::int64_t> last_disk_error() const { return last_disk_error_; }

 private:
  /// A shared mapping of a data file that was opened for writing. It may have been unmapped since.
  struct Mapping {
    std::uint64_t begin = 0;
    std::uint64_t end = 0;
    std::uint64_t inode = 0;
  };

  std::uint64_t room_for(const OpenFile& file, ByteRange range) const;
  std::int64_t write_only(Thread& thread, std::uint64_t size);
  void await_sync(Thread& thread, std::uint64_t number, std::int64_t result, std::vector<int> descriptors);

  Parts parts_;
  /// Those that are not writable yet.
  std::vector<Mapping> read_only_mappings_;
  bool is_disk_full_ = false;
  bool lacks_inodes_ = false;
  bool has_disk_failed_ = false;
  bool has_direct_files_ = false;
  std::optional<std::int64_t> last_disk_error_;
};

/// False if the file has O_DIRECT, and ext4 would refuse to write these buffers at this offset.
bool is_aligned_write(const OpenFile& file, std::uint64_t offset, std::span<const iovec> buffers);

/// The descriptor must be open.
struct stat descriptor_status(const Thread& thread, int descriptor);
inline RealFile real_file(const struct stat& status) {
  return {status.st_dev, status.st_ino, status.st_nlink == 0};
}

}  // namespace pawl::sim::external
