#pragma once
// Adapts a node's options to its number of groups: the minimum that each group gets of the pooled limits
// (core/node/pools.h), and the buffer sizes that are divided equally.

#include <algorithm>
#include <cstdint>

#include "core/base/limits.h"
#include "core/node/group/group.h"

namespace pawl::real {

inline node::Options shared_out(node::Options options, std::uint64_t groups) {
  constexpr std::uint64_t kMebibyte = 1U << 20U;
  options.groups = groups;
  if (groups == 1) return options;
  const auto share = [groups](std::uint64_t all, std::uint64_t least) {
    return std::max(all / groups, std::min(all, least));
  };
  // The minimums come on top of a full pool. They are small where nothing can be evicted to make up for them.
  const auto small_share = [groups](std::uint64_t all, std::uint64_t least) {
    return std::max(all / groups / 8, std::min(all, least));
  };
  options.group_minimum = {
      .waiting_requests = share(options.waiting_count_max, 16384),
      .waiting_bytes = share(options.waiting_bytes_max, kEntryBytesMax),
      .sequence_bytes = small_share(options.quota.sequence_bytes, 4096),
      .lock_bytes = small_share(options.quota.lock_bytes, 4096),
      .timed_keys = share(options.retention.timed_max,
                          std::min<std::uint64_t>(100'000, options.retention.timed_max / 10 + 1)),
      // A log of the minimum size must fit one journal batch, so that the journal can move it forward.
      .log_entries = std::min<std::uint64_t>(share(options.raft.log_entries_max, 1024), 32768),
      .log_bytes = std::min(share(options.raft.log_bytes_max, kMebibyte), 4 * kMebibyte),
      // Watchers need time to read a change before it is compacted.
      .history_bytes = share(options.retention.history_bytes, 64U << 10U),
      .ephemeral_bytes = small_share(options.ephemeral_bytes_max, 4096),
      .ephemeral_history_bytes = limits_in(options).ephemeral_history_bytes / groups / 4,
      .recent_history_bytes = options.recent_history_bytes_max / groups / 4};
  options.raft.inflight_bytes_max = share(options.raft.inflight_bytes_max, kMebibyte / 4);
  options.forwarded_ids_max = share(options.forwarded_ids_max, 4096);
  options.rows_bytes = share(options.rows_bytes, 16U << 10U);
  options.state_part_bytes = share(options.state_part_bytes, 16U << 10U);
  options.raft.compaction_keep = 0;
  return options;
}

}  // namespace pawl::real
