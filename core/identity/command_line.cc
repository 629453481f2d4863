#include "core/identity/command_line.h"

#include <utility>

#include "core/node/placement.h"

namespace pawl::identity {
namespace {

/// One group is the fastest as long as every node holds all data anyway.
std::uint64_t groups_wanted(const CommandLine& line) {
  constexpr std::uint64_t kLargeClusterGroups = 16;
  return line.groups.value_or(line.members.size() > node::kLargeClusterReplicas ? kLargeClusterGroups : 1);
}

/// Who is alone, or was never a member, is found where it says itself.
void take_own_address(const CommandLine& line, KnownCluster& known) {
  const bool is_alone = known.addresses.size() == 1;
  const bool is_new_here =
      is_alone || (known.record.stage == birth::Stage::Guest && known.named_at == LogIndex{});
  const bool says_less =
      !is_alone && is_wildcard(line.peer) && line.peer.port == known.addresses.at(line.id).port;
  if (line.is_peer_given && is_new_here && !says_less)
    take_news({{line.id, line.peer}}, known.given, known.addresses);
}

/// A line from before the members changed still names the right cluster.
bool names_its_cluster(const AddressBook& members, const KnownCluster& known) {
  const std::vector<NodeId> nodes = nodes_in(members);
  return nodes == nodes_in(known.addresses) || nodes == nodes_in(known.given) ||
         nodes == founders_of(known.record);
}

void take_addresses(const AddressBook& members, KnownCluster& known) {
  AddressBook given = members;
  std::erase_if(given, [&](const auto& each) { return !known.addresses.contains(each.first); });
  if (known.given.empty()) known.given = known.addresses;
  take_news(given, known.given, known.addresses);
  known.given = members;
}

}  // namespace

std::expected<KnownCluster, Refusal> first_start(const CommandLine& line, std::uint64_t number) {
  if (line.members.empty() && line.join.empty() && !line.may_begin_alone)
    return std::unexpected(Refusal::NoCluster);
  KnownCluster known{.self = {.node = line.id, .number = number},
                     .record = {},
                     .addresses = line.members,
                     .given = line.members,
                     .told = {},
                     .join = line.join,
                     .named_at = {},
                     .groups = groups_wanted(line)};
  if (known.addresses.empty()) known.addresses.emplace(line.id, line.peer);
  return known;
}

std::expected<KnownCluster, Refusal> later_start(const CommandLine& line, KnownCluster known) {
  const birth::Stage stage = known.record.stage;
  if (known.self.node != line.id) return std::unexpected(Refusal::OtherNode);
  if (stage == birth::Stage::New && (line.groups || !line.members.empty()))
    known.groups = groups_wanted(line);
  if (line.groups && *line.groups != known.groups) return std::unexpected(Refusal::OtherGroups);
  // A restore or recovery puts its result under a configuration that may be years old.
  const bool is_restored = !known.source.empty() && stage == birth::Stage::Open;
  if (!line.join.empty() && stage != birth::Stage::New && stage != birth::Stage::Guest && !is_restored)
    return std::unexpected(Refusal::NoJoiner);
  if (is_restored && known.given.empty() && known.record.members.size() > 1)
    known.given = line.members.empty() ? known.addresses : line.members;
  if (!line.join.empty() && stage == birth::Stage::New) {
    known.join = line.join;
    known.addresses = {{line.id, line.peer}};
    known.given.clear();
  } else if (line.members.empty()) {
    take_own_address(line, known);
  } else if (!is_settled(known.record)) {
    known.addresses = known.given = line.members;
    known.join.clear();
  } else {
    if (!names_its_cluster(line.members, known)) return std::unexpected(Refusal::OtherMembers);
    take_addresses(line.members, known);
    for (auto& [node, address] : known.addresses)
      if (line.forces_addresses && line.members.contains(node)) address = line.members.at(node);
  }
  if (known.is_removed) return std::unexpected(Refusal::Removed);
  return known;
}

}  // namespace pawl::identity
