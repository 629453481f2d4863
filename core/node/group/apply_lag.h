#pragma once
// A leader commits on its followers' disks, but reads evicted values from its own. If that one is slow, the
// group's responses fall ever further behind, so another node had better lead.

#include "core/node/command.h"
#include "core/node/group/options.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// For a replica whose next entry waits for evicted values: whether its committed entries span more time than
/// a forwarded request waits.
inline bool is_far_behind_commit(const raft::Raft& raft, LogIndex applied, const Options& options) {
  const raft::Entry* next = raft.entry_at(applied.next());
  const raft::Entry* last = raft.entry_at(raft.status().commit);
  return next != nullptr && last != nullptr && next->command != nullptr && last->command != nullptr &&
         last->command->now - next->command->now > options.forward_timeout;
}

}  // namespace pawl::node
