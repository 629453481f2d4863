#include "sim/pawl/restore/source_return.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "core/identity/acquaintances.h"
#include "core/node/placement.h"
#include "sim/pawl/oracle/majority.h"
#include "sim/pawl/system.h"

namespace pawl::sim {
namespace {

Address machine_of(std::uint64_t node, const char* network) {
  return {fmt::format("{}{}", network, node), 7421};
}

/// `number` tells one cluster's data directories from another's.
birth::Record record_of(std::uint64_t nodes, std::uint64_t number) {
  birth::Record record;
  record.stage = birth::Stage::Open;
  for (NodeId node{1}; node.value <= nodes; node = node.next()) record.members.push_back({node, number});
  return record;
}

/// The restored node knows only the table of group 0, which the other groups follow late.
bool is_placement_settled(const PawlSession& me) {
  const auto groups = me.oracles().groups();
  const raft::Configuration& first = groups.front().logs().committed_members();
  const node::Placement placement(first, groups.size(), first.annex.empty() ? kNodesMax : node::kReplicasMin);
  for (GroupId group{1}; group.value < groups.size(); group = group.next()) {
    std::vector<NodeId> wanted = first.voters;
    std::erase_if(wanted, [&](NodeId it) { return !placement.has(group, it); });
    const raft::Configuration& members = groups[group.value].logs().committed_members();
    if (members.is_joint() || first.is_joint() || members.voters != wanted) return false;
  }
  return true;
}

}  // namespace

std::string check_return_of_source(PawlSession& me) {
  const std::uint64_t hosts = me.run().hosts;
  if (hosts == 1 || !is_placement_settled(me)) return {};
  const birth::Record source = record_of(hosts, 1);
  // A drill runs on other machines, and the callers need not be the source.
  const bool is_drill = me.choices().chance("restore.is_a_drill", 150'000);
  const bool is_stray = me.choices().chance("restore.caller_is_a_stray", 150'000);
  identity::KnownCluster known;
  known.self = {NodeId{1}, 2};
  known.record = record_of(hosts, 2);
  known.groups = me.run().options.groups;
  known.source = identity::cluster_name(source);
  for (std::uint64_t node = 1; node <= hosts; ++node)
    known.addresses[{node}] = machine_of(node, is_drill ? "d" : "m");
  identity::Acquaintances restored(identity::Membership(known), {}, std::nullopt);
  const bool has_voters = me.choices().chance("restore.has_all_voters", 200'000);
  if (!has_voters) {
    raft::Configuration alone;
    alone.voters = {NodeId{1}};
    for (NodeId node{2}; node.value <= hosts; node = node.next()) alone.learners.push_back(node);
    restored.follow(alone, {.since = LogIndex{1}, .members = alone});
  }

  std::set<std::uint64_t> callers;
  const auto groups = me.oracles().groups();
  bool must_yield = false;
  const auto check = [&]() -> std::string {
    const auto calls = [&](NodeId member) { return callers.contains(node_of(member).value); };
    const bool can_serve = std::ranges::any_of(
        groups, [&](const Oracles& it) { return has_majority(it.logs().committed_members(), calls); });
    must_yield = must_yield || (can_serve && !is_drill && !has_voters);
    if (restored.yields() == must_yield) return {};
    return fmt::format("the restored cluster {} while nodes {} of {} call",
                       restored.yields() ? "yields" : "serves", fmt::join(callers, ", "),
                       is_stray ? "an unrelated cluster" : "its source");
  };
  for (std::uint64_t node = 2; node <= hosts; ++node) {
    if (!me.choices().chance("restore.old_node_returns", 600'000)) continue;
    wire::Greeting greeting;
    greeting.birth.from = {NodeId{node}, is_stray ? 3U : 1U};
    greeting.birth.record = is_stray ? record_of(hosts, 3) : source;
    greeting.peer_address = text_of(machine_of(node, "m"));
    greeting.was_member = true;
    greeting.members = raft::MembersSince{.since = {}, .members = groups.front().logs().committed_members()};
    greeting.groups = known.groups;
    std::ignore = restored.greeted(identity::Connection{node}, greeting, "");
    callers.insert(node);
    if (std::string fault = check(); !fault.empty()) return fault;
  }
  while (!callers.empty()) {
    restored.ended(identity::Connection{callers.extract(callers.begin()).value()});
    if (std::string fault = check(); !fault.empty()) return fault;
  }
  return {};
}

}  // namespace pawl::sim
