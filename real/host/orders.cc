#include "real/host/orders.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/base/member_id.h"
#include "core/base/overloaded.h"

namespace pawl::real {
namespace {

Decision refuse(ErrorCode code, std::string why) {
  return {.input = {}, .refusal = Error{code, std::move(why)}};
}

Decision wait_for_the_other_change() {
  return refuse(ErrorCode::Overloaded,
                "another membership change is in progress; it completes once a majority of each group's "
                "voters is reachable");
}

bool holds_node(const std::vector<NodeId>& members, NodeId node) {
  return std::ranges::find(members, node, node_of) != members.end();
}

/// Where nobody but the node itself can reach it.
bool is_no_place(const Address& address) {
  return address.port == 0 || address.host == "0.0.0.0" || address.host == "::" || address.host == "*";
}

/// The members with the addresses that this node goes by: from now on all do.
raft::Configuration with_addresses(const raft::Configuration& members, const AddressBook& addresses) {
  raft::Configuration now = members;
  now.addresses.clear();
  for (const NodeId node : node::nodes_of(now)) {
    const auto found = addresses.find(node);
    if (found != addresses.end()) now.addresses.push_back({.node = node, .address = text_of(found->second)});
  }
  return now;
}

Decision hand_over(const node::HandOver& order, const raft::Raft& raft, const node::Placement& placement) {
  const std::vector<NodeId>& voters = raft.members().voters;
  if (voters.size() < 2)
    return refuse(ErrorCode::InvalidArgument, "there is no other voter to transfer leadership to");
  const NodeId self = raft.options().self;
  const auto would_hand_back = [&] {
    return refuse(ErrorCode::InvalidArgument,
                  fmt::format("node {0} has a higher priority and would regain leadership; lower it with "
                              "`pawl leader priority {0} N`",
                              node_of(self).value));
  };
  if (order.to == kNobody && placement.foremost(voters) == std::vector{self}) return would_hand_back();
  if (order.to == kNobody) return {.input = order, .refusal = {}};
  const auto successor = std::ranges::find(voters, order.to, node_of);
  if (successor == voters.end())
    return refuse(ErrorCode::InvalidArgument,
                  fmt::format("node {} is not a voter and cannot become leader", order.to.value));
  if (*successor == self)
    return refuse(ErrorCode::InvalidArgument, fmt::format("node {} is already the leader", order.to.value));
  if (placement.priority_of(*successor) < placement.priority_of(self)) return would_hand_back();
  if (const std::string_view why = raft.refusal_of_successor(*successor); !why.empty()) {
    return refuse(ErrorCode::Overloaded,
                  fmt::format("cannot transfer leadership to node {} now: {}", order.to.value, why));
  }
  return {.input = node::HandOver{*successor}, .refusal = {}};
}

Decision change(node::MemberOrder order, const raft::Raft& raft, const AddressBook& addresses,
                const std::vector<Guest>& guests) {
  using Verb = node::MemberVerb;
  if (is_changing(raft)) return wait_for_the_other_change();
  const raft::Configuration now = with_addresses(raft.members(), addresses);
  if (order.verb == Verb::Add && standing_of(now, order.node) == Standing::Guest) {
    // A full cluster does not list the nodes that wait to join, so this comes first.
    if (node::nodes_of(now).size() >= kNodesMax) {
      return refuse(ErrorCode::InvalidArgument,
                    fmt::format("a cluster has at most {} members: remove one first, and then add node {}; "
                                "`pawl member replace` needs a free place too",
                                kNodesMax, order.node.value));
    }
    const auto guest = std::ranges::find(guests, order.node, &Guest::node);
    if (guest == guests.end()) {
      return refuse(
          ErrorCode::Overloaded,
          fmt::format(
              "node {} is not waiting to join: start it with --id {} --join and the address of a member",
              order.node.value, order.node.value));
    }
    order.folder = guest->folder;
    if (order.address.empty()) order.address = text_of(guest->address);
    for (const auto& [node, address] : addresses) {
      if (!is_no_place(address)) continue;
      return refuse(ErrorCode::InvalidArgument,
                    fmt::format("node {} has the address {}, which other nodes cannot reach; set a reachable "
                                "one with `pawl member set-address {} HOST:PORT`",
                                node.value, text_of(address), node.value));
    }
  }
  auto target = node::members_after(now, order);
  if (!target) return refuse(ErrorCode::InvalidArgument, std::move(target.error()));
  if (*target == raft.members()) return {};
  // Raft could do without it, but whoever waits for an answer would lose it.
  const bool leaves = (order.verb == Verb::Remove || order.verb == Verb::Replace) &&
                      order.node == node_of(raft.options().self);
  if (leaves && raft.members().voters.size() > 1) {
    return {
        .input = node::HandOver{},
        .refusal = Error{ErrorCode::Overloaded,
                         fmt::format("node {} is the leader and is transferring leadership first; try again",
                                     order.node.value)}};
  }
  if (const std::string_view why = raft.refusal_of_members(*target); !why.empty())
    return refuse(ErrorCode::Overloaded, std::string(why));
  return {.input = node::ChangeMembers{*std::move(target)}, .refusal = {}};
}

/// A wrong address cuts the node off. Every group must keep a quorum without it, so that the cluster goes on
/// serving and the command can be repeated with the right address.
std::optional<Error> check_new_address(const node::MemberOrder& order, const node::Node& node,
                                       const AddressBook& addresses, const std::vector<NodeId>& reachable) {
  const auto address = parse_address(order.address);
  const auto current = addresses.find(order.node);
  if (order.verb != node::MemberVerb::SetAddress || !address || current == addresses.end() ||
      current->second == *address)
    return std::nullopt;
  if (addresses.size() > 1 && is_no_place(*address))
    return Error{ErrorCode::InvalidArgument,
                 fmt::format("other nodes cannot connect to {}; use a host name or a specific IP address",
                             order.address)};
  if (!holds_node(reachable, order.node)) return std::nullopt;
  const auto remains = [&](NodeId voter) {
    return node_of(voter) != order.node && holds_node(reachable, node_of(voter)) ? raft::Ballot::Granted
                                                                                 : raft::Ballot::Missing;
  };
  for (GroupId id; id.value < node.group_count(); id = id.next()) {
    const raft::Configuration& members = node.group(id).raft().members();
    const bool votes = holds_node(members.voters, order.node) || holds_node(members.outgoing, order.node);
    if (!votes || members.voters.size() == 1 || raft::vote_result(members, remains) == raft::VoteResult::Won)
      continue;
    return Error{
        ErrorCode::InvalidArgument,
        fmt::format("node {} is running at {}, and group {} would lose its quorum without it; bring back the "
                    "other voters first, or restart every node with the new addresses in --members",
                    order.node.value, text_of(current->second), id.value)};
  }
  return std::nullopt;
}

Decision confirm_copy(const Initialize& order) {
  if (!order.is_forced) return refuse(ErrorCode::InvalidArgument, kCopiesAwaitOperator);
  return {.input = node::ConfirmCopy{}, .refusal = {}};
}

template <class PlaceOrder>
Decision place(const PlaceOrder& order, const node::Node& node) {
  const raft::Raft& raft = node.group(kFirstGroup).raft();
  if (is_changing(raft)) return wait_for_the_other_change();
  raft::Configuration target = raft.members();
  // The node's own may be of the members before.
  const node::Placement now(target, node.group_count(), node.placement().replicas());
  auto annex = now.annex_after(order);
  if (!annex) return refuse(ErrorCode::InvalidArgument, std::move(annex.error()));
  if (*annex == target.annex) return {};
  target.annex = *std::move(annex);
  if (const std::string_view why = raft.refusal_of_members(target); !why.empty())
    return refuse(ErrorCode::Overloaded, std::string(why));
  return {.input = node::ChangeMembers{std::move(target)}, .refusal = {}};
}

}  // namespace

Decision decide(const Order& order, const node::Node& node, const AddressBook& addresses,
                const std::vector<Guest>& guests, const std::vector<NodeId>& reachable) {
  const raft::Raft& raft = node.group(kFirstGroup).raft();
  if (!raft.is_leader() && !std::holds_alternative<Initialize>(order) &&
      !std::holds_alternative<TakeoverOrder>(order))
    return refuse(ErrorCode::NotLeader,
                  "this node is not the leader; only the leader can change the membership");
  return std::visit(
      Overloaded{[&](const node::MemberOrder& it) {
                   auto refusal = check_new_address(it, node, addresses, reachable);
                   if (refusal) return Decision{.input = {}, .refusal = std::move(refusal)};
                   return change(it, raft, addresses, guests);
                 },
                 [](const FinalizeUpgrade&) { return Decision{}; },
                 [&](const Initialize& it) { return node.awaits_operator() ? confirm_copy(it) : Decision{}; },
                 [](const TakeoverOrder&) { return Decision{}; },
                 [&](const node::HandOver& it) { return hand_over(it, raft, node.placement()); },
                 [&](const auto& it) { return place(it, node); }},
      order);
}

Standing standing_of(const raft::Configuration& members, NodeId node) {
  if (holds_node(members.voters, node)) return Standing::Voter;
  if (holds_node(members.learners, node)) return Standing::Learner;
  return holds_node(members.outgoing, node) ? Standing::Leaving : Standing::Guest;
}

LogIndex match_of(const raft::Raft& raft, NodeId node) {
  if (!raft.is_leader()) return {};
  if (node == node_of(raft.options().self)) return raft.status().durable;
  LogIndex most;
  for (const raft::Progress& it : raft.followers())
    if (node_of(it.node()) == node) most = std::max(most, it.match());
  return most;
}

bool is_changing(const raft::Raft& raft) {
  return raft.members().is_joint() || raft.members_since() > raft.status().commit;
}

}  // namespace pawl::real
