#include "core/identity/other_clusters.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/identity/membership.h"
#include "core/node/placement.h"
#include "core/raft/quorum.h"

namespace pawl::identity {
namespace {

/// `nodes` are ascending.
bool can_serve_a_group(const std::vector<NodeId>& nodes, const raft::Configuration& first,
                       std::uint64_t groups) {
  const auto is_there = [&](NodeId member) { return std::ranges::binary_search(nodes, node_of(member)); };
  const auto vote = [&](NodeId it) { return is_there(it) ? raft::Ballot::Granted : raft::Ballot::Missing; };
  if (raft::vote_result(first, vote) == raft::VoteResult::Won) return true;
  // Without a table, every group is on every node.
  if (first.annex.empty()) return false;
  const node::Placement placement(first, groups, node::kReplicasMin);
  for (GroupId group{1}; group.value < groups; group = group.next()) {
    std::vector<NodeId> voters = first.voters;
    std::erase_if(voters, [&](NodeId it) { return !placement.has(group, it); });
    if (2 * std::ranges::count_if(voters, is_there) <= std::ssize(voters)) continue;
    PAWL_SOMETIMES("identity.source-holds-a-quorum-of-a-later-group");
    return true;
  }
  return false;
}

}  // namespace

bool has_one_voter(const raft::Configuration& members) {
  return !members.is_joint() && members.voters.size() == 1;
}

bool yields_to(const ClusterRank& own, const ClusterRank& other) {
  // No caller may stop a cluster that has its members.
  if (own.source.empty() || !own.votes_alone) return false;
  if (other.source.empty() || !other.votes_alone) return true;
  // The source has the writes that its backup lacks.
  if (own.source == other.name || other.source == own.name) return own.source == other.name;
  return other.name < own.name;
}

void OtherClusters::greeted(Connection connection, const wire::Greeting& greeting, Address place,
                            std::string origin) {
  const bool is_member = greeting.was_member && greeting.members;
  Caller caller{.node = is_member ? greeting.birth.from.node : kNobody,
                .place = std::move(place),
                .origin = std::move(origin),
                .rank = {.name = cluster_name(greeting.birth.record),
                         .source = is_cluster_name(greeting.source) ? greeting.source : ""},
                .members = greeting.members.value_or(raft::MembersSince{}),
                .groups = greeting.groups};
  caller.rank.votes_alone = has_one_voter(caller.members.members);
  callers_.insert_or_assign(connection, std::move(caller));
}

bool OtherClusters::ended(Connection connection) {
  if (callers_.erase(connection) == 0) return false;
  if (callers_.empty()) numbers_.clear();
  return true;
}

std::set<std::string> OtherClusters::hosts_to_resolve(const AddressBook& addresses) const {
  std::set<std::string> hosts;
  for (const auto& [connection, caller] : callers_)
    for (const auto& [node, address] : addresses)
      if (address.port == caller.place.port && address.host != caller.place.host)
        hosts.insert({address.host, caller.place.host});
  return hosts;
}

void OtherClusters::resolved(const std::string& host, std::set<std::string> numbers) {
  if (!callers_.empty()) numbers_[host] = std::move(numbers);
}

bool OtherClusters::is_at(const Caller& caller, const Address& address) const {
  if (caller.place.port != address.port) return false;
  if (caller.place.host == address.host) return true;
  const auto ours = numbers_.find(address.host);
  const auto theirs = numbers_.find(caller.place.host);
  if (ours == numbers_.end() || theirs == numbers_.end()) return false;
  // Only the other cluster's machines may know its names.
  if (theirs->second.empty()) return ours->second.contains(caller.origin);
  return std::ranges::any_of(theirs->second,
                             [&](const std::string& it) { return ours->second.contains(it); });
}

std::vector<Rival> OtherClusters::rivals_at(const AddressBook& addresses) const {
  std::map<std::string, std::vector<const Caller*>> clusters;
  for (const auto& each : callers_) {
    const Caller& caller = each.second;
    if (caller.node != kNobody &&
        std::ranges::any_of(addresses, [&](const auto& it) { return is_at(caller, it.second); }))
      clusters[caller.rank.name].push_back(&caller);
  }
  std::vector<Rival> rivals;
  for (const auto& [name, callers] : clusters) {
    const Caller& newest =
        **std::ranges::max_element(callers, {}, [](const Caller* it) { return it->members.since; });
    Rival rival{.rank = newest.rank, .nodes = {}};
    for (const Caller* it : callers) {
      rival.nodes.push_back(it->node);
      rival.rank.source = std::max(rival.rank.source, it->rank.source);
    }
    std::ranges::sort(rival.nodes);
    rival.nodes.erase(std::ranges::unique(rival.nodes).begin(), rival.nodes.end());
    rival.has_quorum = can_serve_a_group(rival.nodes, newest.members.members, newest.groups);
    rivals.push_back(std::move(rival));
  }
  return rivals;
}

}  // namespace pawl::identity
