// Cluster time never goes back along the log (rule 3 in docs/internals/architecture.md). Raft does not look
// into commands, so it is here that a leader is held to it, before its entries are part of this log.

#include "core/node/command.h"
#include "core/node/group/group.h"

namespace pawl::node {

std::string_view Group::impossible(const raft::AppendRequest& request) const {
  // What an old leader says is refused; and where the logs differ, this one's stamps say nothing of the
  // other's.
  if (request.term < raft_.term()) return {};
  const LogIndex previous = request.previous.index;
  if (previous > applied_ && raft_.term_at(previous) != request.previous.term) return {};
  ClusterTime newest = applied_time_;
  for (LogIndex index = previous; index > applied_; index = index.previous()) {
    const raft::Entry* entry = raft_.entry_at(index);
    if (entry == nullptr || entry->command == nullptr) continue;
    newest = entry->command->now;
    break;
  }
  bool is_here = true;
  for (const raft::Entry& sent : request.entries) {
    if (sent.index <= applied_) continue;
    // What is here under its index and term stays, also if it is another entry: one of another group, say.
    is_here = is_here && raft_.term_at(sent.index) == sent.term;
    const raft::Entry& entry = is_here ? *raft_.entry_at(sent.index) : sent;
    if (entry.command == nullptr) continue;
    if (entry.command->now < newest) return "entry timestamp is earlier than the previous entry's";
    if (entry.command->now > kLastClusterTime) return "entry timestamp is out of range";
    newest = entry.command->now;
  }
  return {};
}

}  // namespace pawl::node
