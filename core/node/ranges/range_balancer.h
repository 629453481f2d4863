#pragma once
// Decides the background work on ranged spaces. The leader of a home group carries out the requested moves,
// one page per tick. The leader of any group splits its ranges that have grown too large.

#include <map>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/machine/store/key_table.h"
#include "core/node/group/options.h"
#include "core/node/ranges/directory_tasks.h"

namespace pawl::node {

class RangeBalancer {
 public:
  /// A group runs one job for a space at a time.
  struct Job {
    std::string space;
    /// Move the next page, look for a range to split, or change the directory.
    std::variant<commit::RangeTransfer, RangeListing, machine::Request> work;
  };

  explicit RangeBalancer(GroupId group) : group_(group) {}

  std::vector<Job> inspect(const store::KeyTable& keys, const Options& options);
  void on_finished(const std::string& space, const machine::Outcome& outcome);

 private:
  struct Progress {
    bool is_busy = false;
    /// The size of the group's keys when they were last measured.
    std::uint64_t measured_bytes = 0;
    /// The group's clock then, and the ticks since it has advanced.
    std::uint64_t measured_clock = 0;
    std::uint64_t stale_ticks = 0;
    /// A listing that found a range to split.
    std::optional<store::ListRangesReply> oversized;
    /// Selects among the pending moves, so that an unavailable group does not block the others.
    std::size_t failures = 0;
  };

  std::optional<Job> next_move(const store::KeyTable& keys, const std::string& space, std::uint64_t groups);
  std::optional<Job> next_split(const store::KeyTable& keys, const std::string& space,
                                const Options& options);

  GroupId group_;
  std::map<std::string, Progress> spaces_;
};

}  // namespace pawl::node
