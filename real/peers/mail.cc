// What a host asks of its peers (Mail). The rest of Peers (real/peers/peers.h).

#include <fmt/format.h>

#include <memory>
#include <vector>

#include "core/base/member_id.h"
#include "real/peers/peers.h"

namespace pawl::real {

Lineage Peers::lineage() const {
  return {.cluster = cluster_name(membership_.record()),
          .incarnation = membership_.own_folder().number,
          .life = life_,
          .waiting = logged_birth_};
}

NodeId Peers::member_now(NodeId node) const {
  const auto found = members_.find(node);
  return found == members_.end() ? node : found->second;
}

void Peers::send(NodeId to, std::vector<std::string> frames) {
  const auto link = links_.find(node_of(to));
  // What was meant for an earlier folder of the node is none of the later one's.
  if (link != links_.end() && member_now(node_of(to)) == to) link->second->send(frames);
}

void Peers::receive_now() {
  // What one says may end others.
  std::vector<std::shared_ptr<PeerReader>> greeted;
  for (const auto& [number, reader] : readers_)
    if (reader.folder.node != kNobody) greeted.push_back(reader.connection);
  for (const auto& connection : greeted) connection->read_now();
}

bool Peers::is_connected(NodeId member) const {
  const auto link = links_.find(node_of(member));
  return link != links_.end() && link->second->is_connected();
}

void Peers::hang_up(NodeId member, std::string_view what) {
  std::vector<std::shared_ptr<PeerReader>> its;
  for (const auto& [number, reader] : readers_)
    if (reader.folder.node == node_of(member)) its.push_back(reader.connection);
  refused_count_ += its.size();
  for (const auto& connection : its) connection->end(fmt::format("it said what cannot be true: {}", what));
}

ClientAddresses Peers::client_addresses(NodeId member) const {
  const auto found = client_addresses_.find(node_of(member));
  return found == client_addresses_.end() ? ClientAddresses{} : found->second;
}

}  // namespace pawl::real
