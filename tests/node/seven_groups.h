#pragma once
// What the stories of a cluster of seven groups share.

#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/groups.h"
#include "core/machine/slot.h"
#include "tests/node/nodes.h"

namespace pawl::node {

inline constexpr std::uint64_t kGroups = 7;

/// They have elected, and come to rest.
inline Nodes settled(std::uint64_t count, Options options = {}) {
  options.groups = kGroups;
  options.groups_per_step = 2;
  options.elections_max = 1;
  options.listing_width = 3;
  Nodes nodes(count, options);
  nodes.pass(seconds(3));
  return nodes;
}

inline std::string name_in(GroupId group) {
  for (int number = 0;; ++number) {
    std::string name = "name-" + std::to_string(number);
    if (group_of_slot(machine::slot_of_root(name), kGroups) == group) return name;
  }
}

inline Ask take_number(const std::string& name) {
  return machine::Request{{}, machine::SequenceReserve{name, 1, machine::OnMissing::Create}};
}

inline std::map<std::uint64_t, int> leaderships(const Nodes& nodes) {
  std::map<std::uint64_t, int> counts;
  for (GroupId id{1}; id.value < kGroups; id = id.next()) ++counts[nodes.leader(id)];
  return counts;
}
using Leaderships = std::map<std::uint64_t, int>;

inline void change_members(Nodes& nodes, std::vector<NodeId> voters, std::vector<NodeId> learners = {}) {
  nodes.give(nodes.leader(kFirstGroup),
             ChangeMembers{{.voters = std::move(voters), .outgoing = {}, .learners = std::move(learners)}});
}

inline void set_priority(Nodes& nodes, std::uint64_t node, std::uint64_t priority) {
  const std::uint64_t leader = nodes.leader(kFirstGroup);
  raft::Configuration members = nodes.raft(leader, kFirstGroup).members();
  members.annex = nodes.node(leader).placement().annex_after(SetPriority{{node}, priority}).value();
  nodes.give(leader, ChangeMembers{std::move(members)});
  nodes.pass(seconds(5));
}

}  // namespace pawl::node
