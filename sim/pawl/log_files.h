#pragma once
// The log of a simulated disk as bytes: the journal that production runs, in files that a crash may tear. Of
// what was being written when the host died any sectors may be there, any blocks, or its beginning. And the
// disk may damage what lies there: then the next start must say so.

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <span>
#include <string>
#include <vector>

#include "core/journal/journal.h"
#include "core/raft/raft.h"
#include "sim/choice/stream.h"

namespace pawl::sim {

class LogFiles {
 public:
  using Files = std::map<journal::SegmentId, std::string>;
  /// Small enough that a run of some seconds uses each segment more than once.
  static constexpr std::uint64_t kSegmentBytes = 256U << 10U;

  /// A log that holds no entry yet.
  LogFiles(const raft::HardState& hard, raft::LogPosition base, std::uint64_t segment_bytes = kSegmentBytes);

  /// So many further groups have their logs here from now on, and never write again. Every start must find
  /// them, and they must keep no segment.
  void take_in_idle_groups(std::uint64_t count);

  /// Adds a group's write to the current batch.
  void add(GroupId group, const raft::LogWrite& log);
  /// The batch becomes durable.
  void finish_batch();
  /// Both, for group 0.
  void write(const raft::LogWrite& log);
  /// The groups that pin the oldest segment. Looks once per half segment written, as pawld does.
  std::vector<GroupId> take_groups_to_carry();
  /// Adds the group's whole log to the batch, unless it is too long for any batch.
  void carry(GroupId group, std::span<const journal::StoredEntry> entries);
  void remove_surplus_segments();
  /// The host dies while the batch is being written. What of it is there follows from `torn`; of 0 nothing
  /// is.
  void tear_batch(std::uint64_t torn);
  /// The host starts, and dies again while it blanks what was torn.
  void tear_the_mending(std::uint64_t torn);
  /// What the next start finds, without the idle groups; the journal goes on from there.
  std::map<GroupId, journal::StoredLog> recover();
  /// The disk damages its files while the host is down: a start must notice, unless it finds all that it
  /// needs. Returns whether it does; the files stay as they were.
  bool suffer(Stream& choices) const;
  /// The last batch that recover() found was that of a write that failed. It lay in a cache alone, which took
  /// it for clean, and is gone at the next power cut. Otherwise as suffer().
  bool lose_what_was_cached() const;

  const Files& files() const { return files_; }
  /// What a start makes of such files.
  static std::expected<journal::Recovered, journal::Damage> read(const Files& files,
                                                                 std::uint64_t segment_bytes);

 private:
  /// A write that was durable, and what lay there before it.
  struct Made {
    journal::SegmentId segment;
    std::uint64_t offset = 0;
    journal::BatchNumber batch;
    std::string before;
  };
  enum class Harm : std::uint8_t { Rot, Zeros, LostWrite, MisplacedWrite };

  void carry_idle_groups();
  void add(const journal::Record& record);
  void perform(const journal::Journal::Write& write);
  void make_segment(journal::SegmentId id);
  bool is_there(const Made& made) const;
  bool is_noticed(const Files& damaged) const;
  void damage(Files& files, Harm harm, const Made& made, Stream& choices) const;

  std::uint64_t segment_bytes_;
  Files files_;
  journal::Journal journal_;
  /// The newest writes.
  std::deque<Made> made_;
  journal::BatchNumber found_last_;
  std::uint64_t carry_at_ = 0;
  std::map<GroupId, journal::StoredLog> idle_;
};

}  // namespace pawl::sim
