#include "real/host/readiness.h"

#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <variant>
#include <vector>

namespace pawl::real {
namespace {

constexpr std::size_t kLoggedGroupsMax = 32;

/// The second node of two stays a learner.
bool has_final_role(const raft::Raft& first) {
  const raft::Configuration& members = first.settled_members().members;
  const NodeId self = first.options().self;
  return members.is_voter(self) || (members.voters.size() == 1 && members.learners == std::vector{self});
}

void log_leaderless(const node::Node& node, const Log& log) {
  std::vector<std::uint64_t> groups;
  for (GroupId id; id.value < node.group_count(); id = id.next())
    if (node.group(id).raft().leader() == kNobody) groups.push_back(id.value);
  const std::size_t count = groups.size();
  groups.resize(std::min(count, kLoggedGroupsMax));
  log.warn("node is not ready: groups are leaderless count={} groups={}", count, fmt::join(groups, ","));
}

}  // namespace

bool is_catching_up(const raft::Raft& raft) {
  if (raft.is_leader() || raft.leader() == kNobody) return false;
  if (raft.is_receiving_state() || !raft.holds_its_promises()) return true;
  if (raft.is_hollow()) return false;
  // In a joint configuration the old voters are still needed, so a new voter cannot replace one of them yet.
  const raft::Configuration& members = raft.settled_members().members;
  if (members.is_joint() && !std::ranges::binary_search(members.outgoing, raft.options().self)) return true;
  const raft::Status status = raft.status();
  return raft.term_at(status.commit) != status.term || status.durable < status.base.index ||
         status.commit < std::get<raft::Follower>(*raft.view().role).leader_commit;
}

void Readiness::update(const node::Node& node, Meter& meter, Instant now, const Log& log) {
  for (; next_.value < node.group_count(); next_ = next_.next()) {
    const raft::Raft& raft = node.group(next_).raft();
    if (raft.leader() == kNobody || is_catching_up(raft)) break;
    if (next_ == kFirstGroup && !has_final_role(raft)) break;
  }
  meter.set_caught_up(next_.value == node.group_count());
  const bool is_ready = meter.is_ready(now);
  if (std::exchange(was_ready_, is_ready) == is_ready) return;
  if (is_ready) return log.info("node is ready groups={}", node.group_count());
  log_leaderless(node, log);
}

}  // namespace pawl::real
