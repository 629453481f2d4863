#pragma once
// What an operator allows a node, as what each of its groups may take: an equal share, but enough to work
// with.

#include <algorithm>
#include <cstdint>

#include "core/base/limits.h"
#include "core/node/group/group.h"

namespace pawl::real {

inline node::Options shared_out(node::Options options, std::uint64_t groups) {
  constexpr std::uint64_t kMebibyte = 1U << 20U;
  options.groups = groups;
  if (groups == 1) return options;
  const auto share = [groups](std::uint64_t& all, std::uint64_t least) {
    all = std::max(all / groups, std::min(all, least));
  };
  share(options.raft.log_entries_max, 1024);
  share(options.raft.log_bytes_max, kMebibyte);
  share(options.raft.inflight_bytes_max, kMebibyte / 4);
  share(options.waiting_count_max, 16384);
  share(options.waiting_bytes_max, kEntryBytesMax);
  share(options.forwarded_ids_max, 4096);
  share(options.retention.timed_max, 100'000);
  share(options.quota.sequence_bytes, kMebibyte);
  share(options.quota.lock_bytes, kMebibyte);
  share(options.rows_bytes, 16U << 10U);
  share(options.state_part_bytes, 16U << 10U);
  // So that what a group keeps for a member that is away fits into one batch of the journal, to be carried.
  options.raft.log_bytes_max = std::min(options.raft.log_bytes_max, 4 * kMebibyte);
  options.raft.log_entries_max = std::min<std::uint64_t>(options.raft.log_entries_max, 32768);
  options.raft.compaction_keep = 0;
  return options;
}

}  // namespace pawl::real
