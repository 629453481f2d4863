#pragma once
// Judges after every step that what a node keeps, and what it has under way, stays within its options: who
// waits, what an entry holds, the bytes under way to each follower, the entries that could be dropped, and
// what is remembered of keys and of forwarded requests. Amounts are counted anew from what can be seen, not
// taken from the node's own counters, wherever that is possible.

#include <cstdint>
#include <string_view>

#include "core/node/group/group.h"
#include "sim/oracle/findings.h"
#include "sim/pawl/disk_image.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class Bounds {
 public:
  /// `options` are those of every node.
  /// An archiver may need any entry that the limits of the log allow.
  Bounds(const node::Options& options, Findings& findings, bool has_archiver = false)
      : options_(options), findings_(&findings), has_archiver_(has_archiver) {}

  /// `disk` is the durable image of the node that took the step.
  void stepped(const NodeStep& step, const DiskImage& disk);

 private:
  void check_memory(const NodeStep& step) const;
  void check_entries(const NodeStep& step) const;
  void check_under_way(const NodeStep& step) const;
  void check_log(const NodeStep& step, const DiskImage& disk) const;
  void check_limit(const NodeStep& step, const DiskImage& disk) const;
  void at_most(const NodeStep& step, std::string_view what, std::uint64_t is, std::uint64_t most) const {
    if (is > most) object(step, what, is, most);
  }
  [[gnu::cold]] void object(const NodeStep& step, std::string_view what, std::uint64_t is,
                            std::uint64_t most) const;

  node::Options options_;
  Findings* findings_;
  bool has_archiver_;
  /// Of all that any node has written.
  std::uint32_t largest_entry_bytes_ = 0;
};

}  // namespace pawl::sim
