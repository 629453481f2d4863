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
  return nodes.size() == 1 ? fmt::format("node {}, a cluster of its own", nodes.front().value)
                           : fmt::format("a cluster whose members are {}", list_of(nodes));
}

std::string guest_text(const identity::Membership& membership) {
  const NodeId self = membership.known().self.node;
  std::vector<NodeId> others = identity::nodes_in(membership.known().addresses);
  if (!std::ranges::binary_search(node::nodes_of(membership.told_to_others().members), self)) {
    std::erase(others, self);
    return fmt::format(
        "has found its cluster of members {}, and is no member yet: `pawl member add {}` makes it one",
        list_of(others), self.value);
  }
  return fmt::format(
      "the cluster of members {0} knows an earlier data folder of node {1}: this one has no vote until the "
      "others have taken it in and it holds what they hold; that needs most of them, and where they run "
      "with --readmit manual `pawl member remove {1}` and `pawl member add {1}`",
      list_of(others), self.value);
}

std::string birth_text(const identity::Membership& membership) {
  using Reason = birth::Birth::Reason;
  std::vector<std::string> parts;
  for (const auto& [node, reason] : membership.birth().awaited()) {
    if (const auto other = membership.other_groups().find(node); other != membership.other_groups().end()) {
      parts.push_back(fmt::format("node {} (has --groups {}, and this one {})", node.value, other->second,
                                  membership.known().groups));
      continue;
    }
    const char* why = reason == Reason::Silent      ? "not heard yet"
                      : reason == Reason::OtherList ? "was given other --members"
                                                    : "not ready yet";
    parts.push_back(fmt::format("node {} ({})", node.value, why));
  }
  if (parts.empty()) return {};
  return fmt::format("a new cluster begins when all its members have met: waits for {}",
                     fmt::join(parts, ", "));
}

}  // namespace

std::string refusal_text(identity::Refusal refusal, const std::string& path, const KnownCluster& known,
                         const identity::CommandLine& line) {
  using enum identity::Refusal;
  const std::string file = path + "/members";
  switch (refusal) {
    case NoCluster:
      return fmt::format(
          "{} is a new folder, and nothing says whose node {} it is. If it was a member and has lost its "
          "folder, give --join with the others' addresses, or the --members of its first start; if its "
          "disk is not mounted, mount it; --alone begins a new cluster of one, whose numbers begin anew",
          path, line.id.value);
    case OtherNode:
      return fmt::format("{} is damaged or another folder's; nothing was touched. {}", file, kDamageAdvice);
    case OtherMembers:
      return fmt::format(
          "{} belongs to {}, but --members names {}: start it without --members, or give the folder that "
          "belongs to them, or a new one; members of a cluster that there is are added and removed by `pawl "
          "member`; nothing was touched",
          file, whose(known), list_of(identity::nodes_in(line.members)));
    case OtherGroups:
      return fmt::format(
          "{} belongs to a cluster of {} groups, but --groups says {}: that is settled when a cluster "
          "begins, so start it without --groups, or begin anew with new folders; nothing is lost",
          path, known.groups, line.groups.value_or(0));
    case NoJoiner:
      return fmt::format(
          "{} belongs to {}, so it cannot join another: start it without --join, or give the node a new "
          "folder; nothing was touched",
          file, whose(known));
    case Removed:
      return fmt::format(
          "node {} was removed from its cluster: its folder {} is of no more use, and it serves nobody. To "
          "take it in again give it a new folder and start it with --join",
          line.id.value, path);
    case TakenForMember:
      return "this node began alone, but a node of another cluster takes it for a member: clients would get "
             "the "
             "same numbers from both. If it has lost its folder, give it a new one and --join; if that "
             "cluster "
             "is to be no more, stop its nodes and start this one again";
  }
  std::unreachable();
}

std::string rebuff_text(identity::Rebuff rebuff, const birth::Word& word, const KnownCluster& known) {
  switch (rebuff) {
    case identity::Rebuff::OtherCluster:
      return fmt::format("it is node {} of another cluster, {}, whose --members lead here; this one is {}",
                         word.from.node.value, cluster_name(word.record), cluster_name(known.record));
    case identity::Rebuff::OtherGroups:
      return "it takes this cluster for one of other groups: is its version of pawld an earlier one?";
    case identity::Rebuff::NoMember:
      return fmt::format("it says to be node {}, which is no other member; a new one is started with --join",
                         word.from.node.value);
  }
  std::unreachable();
}

std::string waiting_text(const identity::Membership& membership) {
  if (membership.is_joining()) {
    std::vector<std::string> doors;
    for (const Address& door : membership.known().join) doors.push_back(text_of(door));
    return fmt::format("looks for its cluster at {}", fmt::join(doors, ", "));
  }
  if (membership.was_member()) return {};
  if (membership.is_left_behind())
    return "the others have begun their cluster, and this folder is from before that: if it stays so while "
           "all of them "
           "run, give this node a new folder";
  return membership.is_guest() ? guest_text(membership) : birth_text(membership);
}

}  // namespace pawl::real
