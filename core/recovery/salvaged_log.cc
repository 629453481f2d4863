#include "core/recovery/salvaged_log.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "core/node/command.h"

namespace pawl::recovery {
namespace {

/// A checkpoint does not record its term, so the cluster time shows whether it was made from these entries or
/// from others that replaced them.
bool continues_checkpoint(const raft::Boot& fragment, const wire::AppliedMark& checkpoint) {
  if (fragment.log.empty() || fragment.log.front().index > checkpoint.index.next() ||
      fragment.log.back().index <= checkpoint.index)
    return false;
  ClusterTime applied = checkpoint.time;
  for (const raft::Entry& entry : fragment.log) {
    if (entry.index == checkpoint.index && checkpoint.installed != Term{} &&
        entry.term != checkpoint.installed)
      return false;
    if (entry.command == nullptr) continue;
    if (entry.index > checkpoint.index) return applied == checkpoint.time && entry.command->now >= applied;
    applied = entry.command->now;
  }
  return applied == checkpoint.time;
}

/// Sets what is known of the term and the members at the checkpoint.
void describe_base(const raft::Boot& fragment, raft::Boot& log) {
  log.hard.term = std::max(log.hard.term, fragment.hard.term);
  if (fragment.members) log.members = fragment.members;
  if (fragment.base.index <= log.base.index) log.base.term = std::max(log.base.term, fragment.base.term);
  for (const raft::Entry& entry : fragment.log) {
    if (entry.index > log.base.index) break;
    log.base.term = std::max(log.base.term, entry.term);
    if (entry.members) log.members = *entry.members;
  }
}

}  // namespace

SalvagedLog salvage_log(const wire::AppliedMark& checkpoint, std::vector<raft::Boot> fragments) {
  // The first term is 1.
  const Term lowest = std::max(checkpoint.installed, Term{checkpoint.index == LogIndex{} ? 0U : 1U});
  raft::Boot log{.hard = {}, .base = {lowest, checkpoint.index}, .log = {}, .applied = checkpoint.index};
  LogIndex newest;
  for (const raft::Boot& fragment : fragments) {
    describe_base(fragment, log);
    newest = std::max(
        {newest, fragment.base.index, fragment.log.empty() ? LogIndex{} : fragment.log.back().index});
  }
  for (raft::Boot& fragment : std::views::reverse(fragments)) {
    if (!continues_checkpoint(fragment, checkpoint)) continue;
    log.log = std::move(fragment.log);
    std::erase_if(log.log, [&](const raft::Entry& it) { return it.index <= checkpoint.index; });
    break;
  }
  const bool has_unusable_entries = newest > checkpoint.index.plus(log.log.size());
  return {std::move(log), has_unusable_entries};
}

void rank_salvaged(std::vector<GroupCopy>& salvaged, const std::vector<GroupCopy>& other) {
  for (std::size_t group = 0; group < salvaged.size(); ++group) {
    GroupCopy& copy = salvaged[group];
    if (other[group].last.index <= copy.boot.raft.applied)
      copy.last.term = std::max(copy.last.term, other[group].last.term);
  }
}

}  // namespace pawl::recovery
