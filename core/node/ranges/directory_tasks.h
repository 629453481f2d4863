#pragma once
// The coordinator's tasks that read the directory of a ranged space.

#include <optional>
#include <set>

#include "core/node/commit/snapshot_read.h"
#include "core/node/ranges/range_cache.h"

namespace pawl::node {

/// Refreshes the node's cache before a write is tried again.
class DirectoryLookup {
 public:
  DirectoryLookup(std::set<std::string> spaces, std::uint64_t groups)
      : spaces_(std::move(spaces)), groups_(groups) {}

  void start(TaskOutput& out) const;
  void on_outcome(GroupId group, const machine::Outcome& outcome, TaskOutput& out);

 private:
  std::set<std::string> spaces_;
  std::uint64_t groups_;
};

/// Lists the ranges, and asks their owners for the sizes.
class RangeListing {
 public:
  /// Measures only this group's ranges, and stops at the first one that should be split. The response then
  /// has the key to split at as `middle`.
  struct SizeLimit {
    GroupId group;
    std::uint64_t bytes = 0;
  };

  RangeListing(store::ListRangesRequest request, std::uint64_t groups,
               std::optional<SizeLimit> limit = std::nullopt);

  void start(TaskOutput& out) { lookup_.start(out); }
  void on_outcome(GroupId group, machine::Outcome outcome, TaskOutput& out);

 private:
  void on_directory(const machine::Outcome& outcome, TaskOutput& out);
  void measure_next(TaskOutput& out);

  store::ListRangesRequest request_;
  std::uint64_t groups_;
  std::optional<SizeLimit> limit_;
  SnapshotRead lookup_;
  store::ListRangesReply reply_;
  std::size_t measured_ = 0;
};

}  // namespace pawl::node
