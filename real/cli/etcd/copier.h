#pragma once
// Brings pawl to the state that etcd has at one revision.
//
// Each page of keys is read at etcd's current revision, so a compaction does not disturb the copy. A watch
// runs from before the first page, and its changes are applied to the keys that are copied already. A change
// may be older than a key's page, but then the later ones follow: once the watch has passed the last page's
// revision, both sides are equal. If the watch is compacted, the pages are read again and their differences
// written.

#include <optional>
#include <set>

#include "real/cli/etcd/change_feed.h"
#include "real/cli/etcd/target.h"

namespace pawl::real::cli::etcd_import {

class Copier {
 public:
  /// Begins or resumes the import.
  Copier(Source& source, Target& target);

  /// Until pawl has all that etcd had when the copy of the pages ended, or else when this was called.
  void catch_up();
  /// The same, and drops the leases that have ended from time to time.
  void follow();

  struct Result {
    std::uint64_t keys = 0;
    std::uint64_t leases = 0;
    std::uint64_t revision = 0;
    /// etcd's, just before the import finished.
    std::uint64_t source_revision = 0;
  };
  /// Catches up, compares both sides, and ends the import.
  Result finish();

 private:
  void start_over();
  void save_progress();
  void copy_pages();
  /// Returns whether there were any.
  bool apply_changes(Duration patience);
  void apply(const pb::WatchResponse& response);
  /// Stages what pawl needs to equal the page, and returns a key that differed.
  std::optional<std::string> reconcile(const std::string& start, const Page& page);
  void stage(const std::vector<const pb::KeyValue*>& entries);
  void stage_leases(std::span<const std::int64_t> ids);
  void drop_ended_leases(const std::vector<std::int64_t>& current);
  /// Returns a key that differed, and has been corrected.
  std::optional<std::string> compare();

  Source& source_;
  Target& target_;
  std::uint64_t cluster_ = 0;
  /// The watch has delivered all changes up to this revision.
  std::uint64_t applied_ = 0;
  /// The first key that is not copied; none once all are.
  std::optional<std::string> next_key_;
  std::optional<ChangeFeed> feed_;
  /// Some of those that pawl has.
  std::set<std::int64_t> known_leases_;
  Instant drop_leases_at_;
  ProgressLine line_;
};

}  // namespace pawl::real::cli::etcd_import
