#pragma once
// The journal: where term, vote and log entries of all groups of a node become durable. It decides what is
// written where; files are somebody else's (real/disk/segment_files.h), and one write is one sync.
//
// It is a row of segments of one size. Batches follow each other within a segment, and go on in the next.
// Each segment begins with a batch that repeats term, vote and base, so that older segments may be dropped as
// soon as their entries are compacted; those are used again, so a write never makes a file grow. A group that
// rests would keep all of them from there on: what it still needs is carried forward.
//
//        free          live, oldest first                          end
//   +-----------+  +-----------+  +-----------+  +--------------------+
//   | (dropped) |  | 7, 8, 9   |  | 10, 11    |  | 12, 13 |  (older)  |     batches by their numbers
//   +-----------+  +-----------+  +-----------+  +--------------------+

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/journal/batch.h"
#include "core/journal/recovery.h"

namespace pawl::journal {

class Journal {
 public:
  /// A journal of which nothing is written yet. `segment_bytes` is a multiple of kBlockBytes; of `blank`
  /// segments it may use any.
  Journal(std::uint64_t segment_bytes, std::vector<SegmentId> blank);
  /// Goes on with what was recovered, once its torn areas are blank.
  Journal(const Recovered& recovered, std::uint64_t segment_bytes);

  /// Adds a record that changes nothing. A start makes it durable before it tells anybody what it found: the
  /// last batch may be one whose write failed, and that only a cache holds, which takes it for clean. Lost
  /// from there it would look like a log that ends earlier; with a batch behind it, it is missed.
  void seal();

  /// Adds to the batch that is being made; has_room() for it.
  void add(const Record& record);
  /// Whether a record with so many bytes of content still fits into the batch.
  bool has_room(std::size_t content_bytes) const;

  /// Who keeps the oldest segment from being used again, if more than `segments_max` count.
  std::vector<GroupId> pinning(std::size_t segments_max) const;
  /// Adds all that counts of `group` anew, so that it needs no older segment. `entries` are all behind its
  /// base, so its owner makes a checkpoint first; nothing of the group is in the batch yet. False: they do
  /// not fit into this batch, in which alone all or nothing becomes durable; then nothing was added.
  [[nodiscard]] bool carry(GroupId group, std::span<const StoredEntry> entries);

  struct Write {
    SegmentId segment;
    std::uint64_t offset = 0;
    /// Valid until the next call of add() or next_write().
    std::string_view bytes;
    /// The segment does not exist yet: it is made, blank (fill_blank) and durable. There are no bytes.
    bool makes_segment = false;
  };
  /// The next write that makes what was added durable; nullopt: all of it is. Whoever calls again says that
  /// the write before is durable.
  std::optional<Write> next_write();

  /// Segments that are free beyond the `keep` that are kept to be written again: their files may go. Only
  /// when next_write() had nothing more.
  std::vector<SegmentId> take_surplus(std::size_t keep);

  /// Grows with each batch by its bytes; begins with those of the log that was recovered.
  std::uint64_t log_bytes() const { return log_bytes_; }

 private:
  /// A record of the batch that is being made, with what Needs looks at of its content.
  struct Added {
    Record record;
    std::string members;
  };
  void note_highest_id();
  std::vector<GroupId> groups_for_head() const;
  Write begin_segment();
  Write place(Batch& batch, bool makes_segment);

  std::uint64_t segment_bytes_;
  std::vector<LiveSegment> live_;
  std::vector<SegmentId> free_;
  SegmentId highest_id_;
  BatchNumber last_;
  std::uint64_t end_ = 0;
  std::uint64_t log_bytes_ = 0;

  Batch batch_;
  Batch head_;
  bool is_batch_placed_ = false;
  std::vector<Added> added_;
  /// As the batches before the one being made left them.
  Needs needs_;
};

}  // namespace pawl::journal
