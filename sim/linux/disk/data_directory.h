#pragma once
// The real working directory of a machine, from its start to its next power cut. It plays the part of the
// page cache: it is built from the durable image, and what has changed is read back at a sync or a power cut.

#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/disk/live_names.h"
#include "sim/linux/disk/process_disk.h"
#include "sim/linux/disk/temporary_directory.h"
#include "sim/linux/disk/write_backs.h"

namespace pawl::sim::external {

/// The real directory that a machine has left. The next one costs only what it must change there, so neither
/// a power cut nor a new run copies the disk.
struct SpareDirectory {
  std::unique_ptr<TemporaryDirectory> root{};
  OldFiles files{};
};

/// All members throw CannotSimulate.
class DataDirectory final : public ProcessDisk {
 public:
  struct NumberedWrite {
    std::uint64_t number = 0;
    DiskWrite content{};
  };
  /// What a failed sync has done.
  struct Dropped {
    /// Of the files whose syncs have failed.
    std::vector<std::uint64_t> inodes;
    std::vector<Loss> losses;
  };

  /// What becomes of the pages of a failed sync. Linux marks them as clean, and may evict them at any time.
  enum class FailedPages : std::uint8_t { Evicted, Kept };

  /// `image` and `spare` must outlive this. It takes the directory in `spare`, or makes one in `parent`, and
  /// leaves it there in the end. `working_directory` is as for FileTable. `size` is the one that a scenario
  /// has set.
  DataDirectory(const std::filesystem::path& parent, SpareDirectory& spare, const DiskImage& image,
                FileSystem rules, std::string working_directory, std::optional<std::uint64_t> size);
  ~DataDirectory() override;
  DataDirectory(const DataDirectory&) = delete;
  DataDirectory& operator=(const DataDirectory&) = delete;

  const std::filesystem::path& path() const { return root_->path(); }

  void names_changed(std::string_view call, std::span<const NamePlace> places) override;
  void will_write(std::string_view call, std::uint64_t inode, ByteRange range) override;
  void resized(std::string_view call, std::uint64_t inode, std::uint64_t size) override;
  void allocated(std::uint64_t inode, ByteRange range) override;
  void freed(std::uint64_t inode, ByteRange range) override;
  void mapped(std::uint64_t inode) override;
  void add_mappers(Mappers& mappers) override { mappers_.push_back(&mappers); }
  void remove_mappers(Mappers& mappers) override { std::erase(mappers_, &mappers); }
  void may_have_written(std::uint64_t inode, ByteRange range) override;
  std::uint64_t size_of(std::uint64_t inode) override;
  void opened_directly(std::uint64_t inode) override;
  void evict(std::uint64_t inode, ByteRange range) override;
  void closed(std::uint64_t inode) override;
  void attributes_changed(std::uint64_t inode, const TimeChange& times) override;
  void set_owner(std::uint64_t inode, FileOwner owner) override;
  std::uint64_t sync(std::optional<std::uint64_t> inode) override;
  std::uint64_t sync_range(std::string_view call, std::uint64_t inode, ByteRange range) override;
  void sync_times(std::uint64_t inode) override;
  std::optional<FileIdentity> identity_of(const RealFile& real) override;
  DiskSpace space() override;
  std::uint64_t room_for(std::uint64_t inode, ByteRange range) override;
  void require_real_space(std::uint64_t bytes) override;
  void check_real_result(std::int64_t result) override;
  std::uint64_t allocated_from(std::uint64_t inode, std::uint64_t offset) override;

  /// Files get the wall time when they are made or changed. The evidence uses the run's time.
  void set_time(std::int64_t wall_time, SimTime run_time);
  /// Makes a file, or a directory if there is no content, as a program would.
  void add(const std::string& relative_path, std::optional<std::string_view> content, std::uint32_t mode,
           FileOwner owner = {});
  void add_link(const std::string& relative_path, const std::string& target, FileOwner owner);
  /// Whether a power cut could lose anything that no write under way holds.
  bool is_dirty();

  /// What the syncs since the last call make durable. Writes must reach the image in order.
  std::optional<NumberedWrite> take_write() { return std::exchange(write_, std::nullopt); }
  /// The writes up to this number have reached it.
  void made_durable(std::uint64_t number);
  /// The process was killed, so the writes under way may never reach it. Later syncs repeat them.
  void abandon_writes();
  /// The writes under way have failed, and no later sync repeats those that a program waits for.
  Dropped drop_writes(FailedPages pages);
  /// Whether a file shows bytes that a failed sync has left in the cache.
  bool has_failed_pages() const;
  /// The power is about to fail.
  UnsyncedChanges unsynced();

 private:
  /// What a write under way holds of one file.
  struct FileWrite {
    std::uint64_t number = 0;
    FileId file = 0;
    WrittenRanges ranges;
    /// A program waits for the sync of this very file, and so learns of a failure.
    bool is_awaited = false;
  };
  /// Under ext4 rules, a rename over another file that waits for the data of the new one.
  struct Replacement {
    std::uint64_t change = 0;
    FileId file = 0;
    std::uint64_t write = 0;
  };
  enum class Waiter : std::uint8_t { None, Program };

  /// Returns its inode number.
  std::uint64_t note_added(const std::string& relative_path, FileOwner owner);
  void find_mapped_writes(TrackedFile& file, ByteRange range = {0, UINT64_MAX});
  bool is_clean(const TrackedFile& file) const;
  WrittenRanges ranges_under_way(FileId file) const;
  void begin_write(const std::string& description);
  void write_file(TrackedFile& file, Waiter waiter);
  void write_ranges(TrackedFile& file, WrittenRanges ranges, Waiter waiter);
  void write_names(const TrackedFile* file, bool commits_journal);
  void write_before_rename(std::uint64_t change, TrackedFile& file);
  void begin_write_back(const TrackedFile& file);
  std::map<FileId, UnsyncedFile> unmarked_files() const;
  void evict_failed_pages(TrackedFile& file, ByteRange range);
  void restore_old_bytes(const TrackedFile& file, ByteRange range) const;
  std::map<FileId, FileMetadata> metadata() const;

  SpareDirectory& spare_;
  std::unique_ptr<TemporaryDirectory> root_;
  const DiskImage& image_;
  FileSystem rules_;
  std::optional<std::uint64_t> size_;
  /// At least so many bytes are free. They are counted again only when that is not enough.
  std::uint64_t free_at_least_ = 0;
  /// So many more can be written before the real free space is looked at again.
  std::uint64_t real_credit_ = 0;
  FileTable files_;
  LiveNames names_;
  /// Tests set PAWL_SIM_CHECK_NAMES, to compare all names with the real ones after each change, and all
  /// bytes at the start.
  bool checks_names_;
  /// Oldest first.
  std::vector<FileWrite> under_way_;
  std::vector<Replacement> replacements_;
  std::vector<FileId> deleted_;
  /// Under ext4 rules: those that have been emptied, written and closed since the last commit of the journal.
  std::set<FileId> rewritten_;
  WriteBacks write_backs_;
  std::vector<Mappers*> mappers_;
  std::optional<NumberedWrite> write_;
  std::uint64_t last_write_ = 0;
  std::int64_t now_ = 0;
  SimTime run_time_;
  /// On the wall clock. Nothing if the journal has been committed since.
  std::optional<std::int64_t> names_changed_at_;
};

}  // namespace pawl::sim::external
