#pragma once
// The decisions of `pawl backup --follow`: which node to ask for which entries, when to cut, and what to
// write.
//
// The host works in rounds. It sends the requests of begin_round(), passes on each result, and writes the
// block of take_block() durably before the next round. It takes the bases beside that, and reports them with
// add_base().

#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/recovery/archive.h"

namespace pawl::recovery {

class Archiver {
 public:
  struct Options {
    /// A segment ends after this time. With several groups, it is also the time between two cuts.
    Duration period = seconds(10);
    /// While nothing is written, a segment records this often that the archive is still complete.
    Duration idle_period = seconds(300);
    /// A group is read from another node once its replica has not been current for this long.
    Duration lag_timeout = seconds(1);
    std::uint64_t segment_bytes = 64U << 20U;
  };
  /// The position of a node in the host's list.
  using Source = std::size_t;

  /// Begins a new chain at the present end of each group's log.
  Archiver(std::string cluster_name, std::uint64_t groups, std::uint64_t chain, const Options& options);

  /// Continues the chain instead. Call it with each block of its last segment, which must have ended.
  Result<> resume(const ArchiveBlock& block);

  /// `fresh_id` is a random number other than 0.
  std::map<Source, v1::ReadLogRequest> begin_round(std::size_t source_count, std::uint64_t fresh_id,
                                                   Instant now);
  void on_reply(const v1::ReadLogRequest& request, v1::ReadLogReply reply, Instant now);
  void on_failure(const v1::ReadLogRequest& request);
  /// None if there is nothing to write.
  std::optional<ArchiveBlock> take_block(Instant now);
  /// Returns the block that ends the segment and records how far the archive is complete; none if that is
  /// done.
  std::optional<ArchiveBlock> take_final_block();
  /// From now on, writes are cut without waiting for the period to end.
  void cut_soon() { cuts_at_once_ = true; }

  /// The name for a base that begins now; none while a base would be of no use, or the last one is not in use
  /// yet.
  std::optional<ArchiveFile> next_base() const;
  /// The base is stored. `last_indexes` are those of its last entries, by group.
  void add_base(ArchiveFile base, std::vector<std::uint64_t> last_indexes);

  /// No node has the next entry of some group, so the chain cannot go on.
  bool has_lost_entries() const;
  /// The next round should follow at once.
  bool is_behind() const;
  /// Some writes that were read are in no moment yet.
  bool awaits_cut() const { return groups_.size() > 1 && (has_uncut_writes_ || cut_.has_value()); }
  /// The latest moment; its `base` is 0 if there is none.
  const ArchiveMoment& moment() const { return moment_; }
  std::uint64_t chain() const { return chain_; }
  /// For Backups.Record.
  std::vector<std::uint64_t> indexes() const;

 private:
  struct Group {
    v1::LogPlace last;
    bool has_begun = false;
    Source source = 0;
    /// When the present source was last current, or was chosen.
    Instant current_at = kNever;
    /// The sources that have failed or have lacked the entries, since one last had them.
    std::set<Source> useless{};
    bool is_gone = false;
    bool has_more = false;
    /// The last reply has brought all entries of a current replica.
    bool is_caught_up = false;
    std::uint64_t complete_us = 0;
    /// As in GroupLog, for the cut that is under way.
    std::uint64_t cut_us = 0;
    std::uint64_t end_us = 0;
  };
  struct Base {
    std::uint64_t number = 0;
    std::vector<std::uint64_t> last_indexes;
  };
  struct Cut {
    std::uint64_t id = 0;
    /// The newest base that was complete before the cut began.
    std::uint64_t base = 0;
  };

  bool has_begun() const;
  bool should_cut(Instant now);
  void leave_source(Group& group);
  void take_log(Group& group, v1::GroupLog& log);
  /// Returns whether the moment has a new base or a new cut.
  bool advance_moment();
  bool complete_cut();
  ArchiveBlock finish_block(bool ends_segment);

  std::string cluster_name_;
  std::uint64_t chain_;
  Options options_;
  std::vector<Group> groups_;
  std::size_t source_count_ = 1;

  /// The segment that is being written, or the next one.
  std::uint64_t segment_ = 1;
  bool is_segment_open_ = false;
  /// When the segment began; without one, when the last one ended.
  Instant segment_since_ = kNever;
  std::uint64_t segment_bytes_ = 0;
  /// The places that the written blocks have reached.
  std::vector<v1::LogPlace> written_;
  std::uint64_t written_complete_us_ = 0;
  ArchiveBlock block_;

  ArchiveMoment moment_;
  /// The time of the latest entry.
  std::uint64_t time_us_ = 0;
  /// A base that no moment names yet.
  std::optional<Base> new_base_;
  std::optional<Cut> cut_;
  Instant cut_began_{INT64_MIN / 2};
  bool has_uncut_writes_ = true;
  bool cuts_at_once_ = false;
};

}  // namespace pawl::recovery
