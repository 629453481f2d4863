#pragma once
// Data that ext4 writes by itself when a file replaces another. It goes to blocks that read as zeros until
// the journal marks them as written. A commit does not wait for that mark (the mount option dioread_nolock,
// which is the default since Linux 5.6), so it can make the file's name and size durable without its data.

#include <cstdint>
#include <map>

#include "sim/base/event_queue.h"
#include "sim/linux/disk/names.h"
#include "sim/linux/disk/written_ranges.h"

namespace pawl::sim::external {

/// Each `write` is the number of a DataDirectory's write.
class WriteBacks {
 public:
  /// `ranges` are the bytes that take new blocks.
  void begin(FileId file, WrittenRanges ranges, SimTime now);
  void note_commit(std::uint64_t write, SimTime now);
  void note_sync(FileId file, std::uint64_t write);
  void made_durable(std::uint64_t write);
  void abandon_writes();

  bool is_empty() const { return files_.empty(); }
  bool has(FileId file) const { return files_.contains(file); }
  /// The durable bytes that a power cut may still turn into zeros.
  std::map<FileId, WrittenRanges> unmarked() const;

 private:
  struct WriteBack {
    WrittenRanges ranges;
    SimTime began;
    /// The write whose commit came too early, and the one that holds the mark. 0 until there is one.
    std::uint64_t early_commit = 0;
    std::uint64_t mark = 0;
  };

  std::map<FileId, WriteBack> files_;
  std::uint64_t last_durable_ = 0;
};

}  // namespace pawl::sim::external
