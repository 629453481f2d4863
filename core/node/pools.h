#pragma once
// A node's limits are pools that its groups share. A group may use whatever the other groups leave, and
// always at least its minimum, so one busy group neither wastes the node's capacity nor starves the others.

#include <cstdint>
#include <vector>

#include "core/base/ids.h"

namespace pawl::node {

/// An amount of each pooled resource: a limit or a usage.
struct Resources {
  std::uint64_t waiting_requests = 0;
  std::uint64_t waiting_bytes = 0;
  std::uint64_t sequence_bytes = 0;
  std::uint64_t lock_bytes = 0;
  /// Idempotency records with UUIDv7 keys. A long response counts as several.
  std::uint64_t timed_keys = 0;
  std::uint64_t log_entries = 0;
  std::uint64_t log_bytes = 0;
  std::uint64_t history_bytes = 0;
  std::uint64_t ephemeral_bytes = 0;
  std::uint64_t ephemeral_history_bytes = 0;
  std::uint64_t recent_history_bytes = 0;
  Resources& operator+=(const Resources& more);
};

class Pools {
 public:
  Pools(const Resources& capacity, const Resources& minimum, std::uint64_t groups);

  /// The state of a group after a step, and what the step appended to its log.
  struct Step {
    Resources usage;
    LogIndex log_base{};
    std::uint64_t appended_entries = 0;
    std::uint64_t appended_bytes = 0;
  };
  void record(GroupId group, const Step& step);

  void set_sequence_capacity(std::uint64_t bytes) { capacity_.sequence_bytes = bytes; }

  /// What the group may use now.
  Resources limits_of(GroupId group) const;
  /// Whether the group needs a step in order to shorten its log.
  bool has_excess_log(GroupId group) const;

 private:
  struct Written {
    std::uint64_t entries = 0;
    std::uint64_t bytes = 0;
  };
  // The journal cannot move a log that exceeds the minimum, so such a log keeps all later journal segments on
  // disk. It is therefore also charged for what the other groups have written since it grew that long.
  struct Account {
    Resources usage;
    /// written_ when the charge began, plus what this group has written since.
    Written exempt;
    /// The charge begins again when the log is compacted up to here.
    LogIndex charged_until;
  };

  Resources capacity_;
  Resources minimum_;
  Resources total_;
  Written written_;
  std::vector<Account> accounts_;
};

}  // namespace pawl::node
