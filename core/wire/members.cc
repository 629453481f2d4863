#include "core/wire/members.h"

#include <algorithm>
#include <functional>

#include "core/base/groups.h"
#include "core/base/limits.h"

namespace pawl::wire {
namespace {

/// Two bytes for each group, and little else.
constexpr std::uint64_t kAnnexBytesMax = 3 * kGroupsMax;

using Numbers = google::protobuf::RepeatedField<std::uint64_t>;

void write_nodes(const std::vector<NodeId>& from, Numbers& to) {
  for (const NodeId node : from) to.Add(node.value);
}

std::vector<NodeId> read_nodes(const Numbers& from) {
  std::vector<NodeId> nodes;
  for (const std::uint64_t node : from) nodes.push_back({node});
  return nodes;
}

bool is_list(const std::vector<NodeId>& nodes) {
  const bool ascends = std::ranges::adjacent_find(nodes, std::ranges::greater_equal{}) == nodes.end();
  return ascends && (nodes.empty() || nodes.front() != kNobody);
}

}  // namespace

void write_members(const raft::Configuration& from, proto::Configuration& to) {
  write_nodes(from.voters, *to.mutable_voters());
  write_nodes(from.outgoing, *to.mutable_outgoing());
  write_nodes(from.learners, *to.mutable_learners());
  to.set_as_of(from.as_of.value);
  write_nodes(from.bystanders, *to.mutable_bystanders());
  to.set_annex(from.annex);
  to.set_level(from.level);
  for (const raft::MemberAddress& it : from.addresses) {
    proto::MemberAddress& address = *to.add_addresses();
    address.set_node(it.node.value);
    address.set_address(it.address);
  }
}

std::expected<raft::Configuration, WireError> read_members(const proto::Configuration& from) {
  raft::Configuration members{.voters = read_nodes(from.voters()),
                              .outgoing = read_nodes(from.outgoing()),
                              .learners = read_nodes(from.learners()),
                              .as_of = {from.as_of()},
                              .bystanders = read_nodes(from.bystanders()),
                              .annex = from.annex(),
                              .level = from.level()};
  if (members.level > kSupportedLevel) return wrong("Configuration.level: requires a newer version");
  if (members.annex.size() > kAnnexBytesMax) return wrong("Configuration.annex: too long");
  if (members.voters.size() + members.outgoing.size() + members.learners.size() + members.bystanders.size() >
      kGroupMembersMax)
    return wrong("Configuration: too many members");
  if (members.voters.empty()) return wrong("Configuration.voters: empty");
  if (!is_list(members.voters) || !is_list(members.outgoing) || !is_list(members.learners) ||
      !is_list(members.bystanders))
    return wrong("Configuration: duplicate or unsorted nodes");
  for (const NodeId learner : members.learners)
    if (std::ranges::binary_search(members.voters, learner))
      return wrong("Configuration.learners: a learner is also a voter");
  for (const NodeId it : members.bystanders)
    if (std::ranges::binary_search(members.voters, it) || std::ranges::binary_search(members.learners, it))
      return wrong("Configuration.bystanders: a non-replica node is also a voter or learner");
  if (static_cast<std::uint64_t>(from.addresses_size()) > kGroupMembersMax)
    return wrong("Configuration.addresses: too many");
  for (const proto::MemberAddress& it : from.addresses()) {
    const NodeId before = members.addresses.empty() ? kNobody : members.addresses.back().node;
    if (it.node() <= before.value) return wrong("Configuration.addresses: duplicate or unsorted nodes");
    if (it.address().size() > kAddressBytesMax)
      return wrong("Configuration.addresses: an address is too long");
    members.addresses.push_back({.node = {it.node()}, .address = it.address()});
  }
  return members;
}

std::string encode_members(const raft::Configuration& members) {
  proto::Configuration to;
  write_members(members, to);
  return to.SerializeAsString();
}

std::expected<raft::Configuration, WireError> decode_members(std::string_view bytes) {
  proto::Configuration from;
  if (bytes.size() > kFrameBytesMax || !from.ParseFromArray(bytes.data(), static_cast<int>(bytes.size())))
    return wrong("Configuration: corrupt");
  return read_members(from);
}

}  // namespace pawl::wire
