#include "real/peers/identity_text.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "core/node/member_order.h"
#include "real/base/failure.h"
#include "real/disk/members_file.h"

namespace pawl::real {
namespace {

std::string list_of(const std::vector<NodeId>& nodes) {
  std::vector<std::uint64_t> numbers;
  for (const NodeId node : nodes) numbers.push_back(node.value);
  return fmt::format("{}", fmt::join(numbers, ", "));
}

std::string whose(const KnownCluster& known) {
  const std::vector<NodeId> nodes = identity::nodes_in(known.addresses);
  return nodes.size() == 1 ? fmt::format("the single-node cluster of node {}", nodes.front().value)
                           : fmt::format("a cluster whose members are {}", list_of(nodes));
}

std::string guest_text(const identity::Membership& membership) {
  const NodeId self = membership.known().self.node;
  std::vector<NodeId> others = identity::nodes_in(membership.known().addresses);
  if (!std::ranges::binary_search(node::nodes_of(membership.told_to_others().members), self)) {
    std::erase(others, self);
    return fmt::format(
        "found the cluster with members {}, but this node is not a member yet: run `pawl member add {}`",
        list_of(others), self.value);
  }
  return fmt::format(
      "the cluster with members {0} knows a previous data directory of node {1}: this node cannot vote until "
      "it is readmitted and has caught up, which requires a majority of the members; if they use --readmit "
      "manual, run `pawl member remove {1}` and `pawl member add {1}`",
      list_of(others), self.value);
}

std::string birth_text(const identity::Membership& membership) {
  using Reason = birth::Birth::Reason;
  std::vector<std::string> parts;
  for (const auto& [node, reason] : membership.birth().awaited()) {
    if (const auto other = membership.other_groups().find(node); other != membership.other_groups().end()) {
      parts.push_back(fmt::format("node {} (has --groups {}, this node has {})", node.value, other->second,
                                  membership.known().groups));
      continue;
    }
    const char* why = reason == Reason::Silent      ? "no contact yet"
                      : reason == Reason::OtherList ? "has different --members"
                                                    : "not ready yet";
    parts.push_back(fmt::format("node {} ({})", node.value, why));
  }
  if (parts.empty()) return {};
  return fmt::format("bootstrap requires all initial members: waiting for {}", fmt::join(parts, ", "));
}

constexpr std::string_view kEarlierClusterAdvice =
    "To keep its data, restart the empty nodes with --join, or use `pawld recover` or `pawld restore` if "
    "that cluster has lost its majority. To create an empty cluster anyway, run `pawl init --force`";

std::string earlier_cluster_text(const identity::Acquaintances& others) {
  std::vector<std::string> callers;
  for (const auto& [node, address] : others.former_peers())
    callers.push_back(fmt::format("node {} at {}", node.value, address));
  return fmt::format(
      "not bootstrapping an empty cluster, because cluster {} has called this node as a member ({}). {}",
      others.membership().known().earlier_cluster,
      callers.empty() ? "before this node last started" : fmt::format("{}", fmt::join(callers, ", ")),
      kEarlierClusterAdvice);
}

std::string init_text(const identity::Membership& membership) {
  std::vector<NodeId> silent;
  for (const auto& [node, reason] : membership.birth().awaited())
    if (reason != birth::Birth::Reason::NotReady) silent.push_back(node);
  return "the data directory is empty: run `pawl init` once to create a new cluster, or restore a backup if "
         "there was one" +
         (silent.empty() ? "" : "; " + birth_text(membership));
}

}  // namespace

std::string refusal_text(identity::Refusal refusal, const std::string& path, const KnownCluster& known,
                         const identity::CommandLine& line) {
  using enum identity::Refusal;
  const std::string file = path + "/members";
  switch (refusal) {
    case NoCluster:
      return fmt::format(
          "{} is a new data directory, and no cluster is specified for node {}. If the node was a member and "
          "lost its data, use --join with the other members' addresses, or its original --members; if its "
          "disk is not mounted, mount it; to create a new single-node cluster whose sequences start over, "
          "use --alone",
          path, line.id.value);
    case OtherNode:
      return fmt::format("{} is corrupt or belongs to another data directory; nothing was changed. {}", file,
                         kDamageAdvice);
    case OtherMembers:
      return fmt::format(
          "{} belongs to {}, but --members lists {}: start the node without --members, or use that cluster's "
          "data directory or an empty one; use `pawl member` to change the members of an existing cluster; "
          "nothing was changed",
          file, whose(known), list_of(identity::nodes_in(line.members)));
    case OtherGroups:
      return fmt::format(
          "{} belongs to a cluster of {} groups, but --groups is {}: the group count is fixed at bootstrap, "
          "so start the node without --groups, or change the count with `pawld recover --groups`; no data "
          "was lost",
          path, known.groups, line.groups.value_or(0));
    case NoJoiner:
      return fmt::format(
          "{} belongs to {}, so the node cannot join another cluster: start it without --join, or with an "
          "empty data directory; nothing was changed",
          file, whose(known));
    case Removed:
      return fmt::format(
          "node {} was removed from its cluster, and its data directory {} can no longer be used. To add the "
          "node again, start it with an empty data directory and --join",
          line.id.value, path);
    case TakenForMember:
      return "this node bootstrapped a single-node cluster, but another cluster lists it as a member, so "
             "both could issue the same sequence values. If this node lost its data, start it with an empty "
             "data directory and --join; if the other cluster is obsolete, stop its nodes and restart this "
             "one";
  }
  std::unreachable();
}

std::string rebuff_text(identity::Rebuff rebuff, const birth::Word& word, const KnownCluster& known) {
  switch (rebuff) {
    case identity::Rebuff::OtherCluster:
      return fmt::format(
          "the peer is node {} of another cluster, {}, whose --members include this address; this cluster is "
          "{}",
          word.from.node.value, cluster_name(word.record), cluster_name(known.record));
    case identity::Rebuff::FormerPeer:
      return fmt::format(
          "the peer is node {} of cluster {}, which counts this node as a member, but this node's data "
          "directory is empty",
          word.from.node.value, cluster_name(word.record));
    case identity::Rebuff::OtherGroups:
      return "the peer has a different group count; check whether it runs an older pawld";
    case identity::Rebuff::OtherLevel:
      return fmt::format(
          "node {} and this node have no feature level in common; upgrade the older pawld, and finalize a "
          "cluster below level {} under release 0.5.0 first",
          word.from.node.value, kOldestLevel);
    case identity::Rebuff::NoMember:
      return fmt::format(
          "the peer claims to be node {}, which is not one of the other members; start a new node with "
          "--join",
          word.from.node.value);
  }
  std::unreachable();
}

Error init_error(const identity::InitRefusal& refusal, const identity::Acquaintances& others) {
  using enum identity::InitRefusal::Why;
  const KnownCluster& known = others.membership().known();
  const std::uint64_t node = refusal.node.value;
  switch (refusal.why) {
    case Exists:
      return {ErrorCode::AlreadyExists, fmt::format("node {} belongs to a cluster, or is joining one", node)};
    case MemberMissing:
      return {ErrorCode::Overloaded,
              fmt::format("node {} is not connected to node {}, or has other --members or --groups; a new "
                          "cluster needs all its initial members",
                          node, known.self.node.value)};
    case InDoubt:
      return {ErrorCode::InvalidArgument,
              others.yields()
                  ? fmt::format("node {} has yielded to cluster {}; once that cluster is gone for good, run "
                                "`pawl init --force`",
                                node, known.yielded_to)
                  : fmt::format("an earlier cluster has called node {} as a member. {}", node,
                                kEarlierClusterAdvice)};
    case RivalRuns:
      return {ErrorCode::InvalidArgument,
              fmt::format("node {} yields to cluster {}, which still runs; stop one of the two for good",
                          node, known.yielded_to)};
  }
  std::unreachable();
}

Error takeover_error(const identity::TakeoverRefusal& refusal) {
  using enum identity::TakeoverRefusal::Why;
  const auto invalid = [](std::string why) { return Error{ErrorCode::InvalidArgument, std::move(why)}; };
  const std::string addresses = fmt::format("{}", fmt::join(refusal.addresses, ", "));
  switch (refusal.why) {
    case NotRestored:
      return invalid(
          "this cluster replaces no other: it is a drill, or was not restored or recovered by release 0.6.0 "
          "or "
          "later");
    case Yields: return invalid("this node yields to another cluster; pawl status shows why");
    case Ended: return invalid("the old nodes were declared gone for good, and are no longer called");
    case InvalidAddress:
      return invalid(fmt::format("cannot call {}: give up to {} peer addresses, each a specific HOST:PORT",
                                 addresses, identity::kOldAddressesMax));
    case NoAddresses:
      return invalid("the backup does not have the old nodes' peer addresses; give them to the command");
    case Asking: return {ErrorCode::Overloaded, "asking the old nodes whether they serve"};
    case SourceServes:
      return invalid(fmt::format(
          "the old cluster still serves at {}, and may have newer writes; if this cluster is to replace it "
          "anyway, pass --force",
          addresses));
    case Unanswered:
      return invalid(fmt::format(
          "the old cluster may still serve: {} accepts connections but does not respond, as a pawld before "
          "0.6.0 would, or one that cannot reach this node; to go on anyway, pass --force",
          addresses));
  }
  std::unreachable();
}

std::string waiting_text(const identity::Acquaintances& others) {
  const identity::Membership& membership = others.membership();
  if (others.is_held_by_earlier_cluster()) return earlier_cluster_text(others);
  if (membership.is_joining()) {
    std::vector<std::string> doors;
    for (const Address& door : membership.known().join) doors.push_back(text_of(door));
    return fmt::format("contacting the cluster at {}", fmt::join(doors, ", "));
  }
  if (membership.was_member()) return {};
  if (membership.is_left_behind())
    return "this data directory predates the cluster's bootstrap; if this persists while all other members "
           "are running, restart this node with an empty data directory";
  if (membership.is_guest() && others.awaits_more_members())
    return "the cluster was restored, and admits no node until half of its members run; start the others "
           "with empty data directories, or remove them with `pawl member remove`";
  if (membership.is_held() && membership.lacks_order()) return init_text(membership);
  if (membership.is_held() && membership.known().addresses.size() == 1)
    return "listening for an earlier cluster before the bootstrap";
  return membership.is_guest() ? guest_text(membership) : birth_text(membership);
}

}  // namespace pawl::real
