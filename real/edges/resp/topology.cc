#include "real/edges/resp/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <optional>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "core/base/address.h"
#include "real/redis/commands.h"

namespace pawl::real::resp {
namespace {

/// Some clients look for the name that they were given among all. Most are given the first of these.
constexpr std::array kMasterNames{"mymaster", "pawl"};

/// A member that serves Redis clients, as far as this node knows.
struct Place {
  NodeId node;
  std::string id;
  std::string host;
  std::uint16_t port = 0;
  bool leads = false;
  bool is_connected = false;

  std::string address() const { return fmt::format("{}:{}", host, port); }
};

struct Topology {
  /// The leader first, if one is known.
  std::vector<Place> places;
  NodeId self;
  Term term;

  const Place* leader() const { return !places.empty() && places.front().leads ? &places.front() : nullptr; }
  std::span<const Place> replicas() const { return std::span(places).subspan(leader() == nullptr ? 0 : 1); }
};

Topology topology_of(const NodeStatus& status) {
  Topology topology{.places = {}, .self = status.self, .term = status.node.raft.term};
  for (const MemberStatus& member : status.members) {
    auto address = parse_address(member.client_addresses.resp);
    if (!address) continue;
    topology.places.push_back({.node = member.id,
                               .id = topology_id(status.cluster, member.id),
                               .host = std::move(address->host),
                               .port = address->port,
                               .leads = member.id == status.node.raft.leader,
                               .is_connected = member.is_connected});
  }
  const auto leader = std::ranges::find_if(topology.places, &Place::leads);
  if (leader != topology.places.end()) std::rotate(topology.places.begin(), leader, leader + 1);
  return topology;
}

using Fields = std::vector<std::pair<std::string_view, std::string>>;

void add_fields(std::string& out, const Fields& fields, Protocol protocol) {
  add_map(out, fields.size(), protocol);
  for (const auto& [name, value] : fields) {
    add_bulk(out, name);
    add_bulk(out, value);
  }
}

// -- CLUSTER --

void add_address(std::string& out, const Place& place) {
  add_array(out, 4);
  add_bulk(out, place.host);
  add_integer(out, place.port);
  add_bulk(out, place.id);
  add_array(out, 0);
}

void add_node(std::string& out, const Place& place, std::string_view role, Protocol protocol) {
  add_map(out, 7, protocol);
  add_bulk(out, "id");
  add_bulk(out, place.id);
  add_bulk(out, "port");
  add_integer(out, place.port);
  add_bulk(out, "ip");
  add_bulk(out, place.host);
  add_bulk(out, "endpoint");
  add_bulk(out, place.host);
  add_bulk(out, "role");
  add_bulk(out, role);
  add_bulk(out, "replication-offset");
  add_integer(out, 0);
  add_bulk(out, "health");
  add_bulk(out, place.is_connected ? "online" : "fail");
}

void add_slots(std::string& out, const Topology& topology) {
  add_array(out, topology.leader() == nullptr ? 0 : 1);
  if (topology.leader() == nullptr) return;
  // As Redis, without replicas that have failed: clients would go on asking them.
  const auto is_told = [](const Place& place) { return place.leads || place.is_connected; };
  add_array(out, 2 + static_cast<std::size_t>(std::ranges::count_if(topology.places, is_told)));
  add_integer(out, 0);
  add_integer(out, kSlots - 1);
  for (const Place& place : topology.places)
    if (is_told(place)) add_address(out, place);
}

void add_shards(std::string& out, const Topology& topology, Protocol protocol) {
  add_array(out, 1);
  add_map(out, 2, protocol);
  add_bulk(out, "slots");
  add_array(out, topology.leader() == nullptr ? 0 : 2);
  if (topology.leader() != nullptr) {
    add_integer(out, 0);
    add_integer(out, kSlots - 1);
  }
  add_bulk(out, "nodes");
  add_array(out, topology.places.size());
  for (const Place& place : topology.places)
    add_node(out, place, place.leads ? "master" : "replica", protocol);
}

/// Slots in a row that one node serves.
struct SlotRange {
  std::uint16_t first = 0;
  std::uint16_t last = 0;
  const Place* master = nullptr;
};

/// Of several groups. One without a leader is this node's meanwhile: clients give up on a map with holes.
std::vector<SlotRange> ranges_of(const NodeStatus& status, const Topology& topology) {
  const auto place_of = [&](NodeId node) { return std::ranges::find(topology.places, node, &Place::node); };
  std::vector<SlotRange> ranges;
  const std::uint64_t count = status.groups.size();
  for (GroupId id; id.value < count; id = id.next()) {
    auto master = place_of(status.groups[id.value].leader);
    if (master == topology.places.end()) master = place_of(status.self);
    if (master == topology.places.end()) continue;
    const std::uint16_t first = first_slot_of(id, count);
    if (ranges.empty() || ranges.back().master != &*master || ranges.back().last + 1 != first)
      ranges.push_back({.first = first, .master = &*master});
    ranges.back().last = static_cast<std::uint16_t>(first_slot_of(id.next(), count) - 1);
  }
  return ranges;
}

void add_slots(std::string& out, std::span<const SlotRange> ranges) {
  add_array(out, ranges.size());
  for (const SlotRange& range : ranges) {
    add_array(out, 3);
    add_integer(out, range.first);
    add_integer(out, range.last);
    add_address(out, *range.master);
  }
}

void add_shards(std::string& out, const Topology& topology, std::span<const SlotRange> ranges,
                Protocol protocol) {
  add_array(out, topology.places.size());
  for (const Place& place : topology.places) {
    add_map(out, 2, protocol);
    add_bulk(out, "slots");
    add_array(out, 2 * static_cast<std::size_t>(std::ranges::count(ranges, &place, &SlotRange::master)));
    for (const SlotRange& range : ranges) {
      if (range.master != &place) continue;
      add_integer(out, range.first);
      add_integer(out, range.last);
    }
    add_bulk(out, "nodes");
    add_array(out, 1);
    add_node(out, place, "master", protocol);
  }
}

std::string nodes_text(const Topology& topology, std::span<const SlotRange> ranges) {
  std::string text;
  for (const Place& place : topology.places) {
    text += fmt::format("{} {}@{} {}master{} - 0 0 {} {}", place.id, place.address(), place.port,
                        place.node == topology.self ? "myself," : "", place.is_connected ? "" : ",fail",
                        topology.term.value, place.is_connected ? "connected" : "disconnected");
    for (const SlotRange& range : ranges)
      if (range.master == &place) text += fmt::format(" {}-{}", range.first, range.last);
    text += "\n";
  }
  return text;
}

std::string nodes_text(const Topology& topology) {
  std::string text;
  const Place* leader = topology.leader();
  for (const Place& place : topology.places) {
    text +=
        fmt::format("{} {}@{} {}{}{} {} 0 0 {} {}{}\n", place.id, place.address(), place.port,
                    place.node == topology.self ? "myself," : "", place.leads ? "master" : "slave",
                    place.is_connected ? "" : ",fail", place.leads || leader == nullptr ? "-" : leader->id,
                    topology.term.value, place.is_connected ? "connected" : "disconnected",
                    place.leads ? fmt::format(" 0-{}", kSlots - 1) : "");
  }
  return text;
}

std::string cluster_info_text(const NodeStatus& status, const Topology& topology) {
  const std::uint64_t count = status.groups.size();
  int served = 0;
  std::set<NodeId> masters;
  for (GroupId id; id.value < count; id = id.next()) {
    const NodeId leader = status.groups[id.value].leader;
    if (std::ranges::count(topology.places, leader, &Place::node) == 0) continue;
    served += first_slot_of(id.next(), count) - first_slot_of(id, count);
    masters.insert(leader);
  }
  // As CLUSTER SLOTS tells them.
  const int assigned = count > 1 ? kSlots : served;
  return fmt::format(
      "cluster_state:{}\r\ncluster_slots_assigned:{}\r\ncluster_slots_ok:{}\r\ncluster_slots_pfail:0\r\n"
      "cluster_slots_fail:{}\r\ncluster_known_nodes:{}\r\ncluster_size:{}\r\ncluster_current_epoch:{}\r\n"
      "cluster_my_epoch:{}\r\n",
      served == kSlots ? "ok" : "fail", assigned, served, assigned - served, topology.places.size(),
      masters.size(), topology.term.value, topology.term.value);
}

// -- SENTINEL --

Fields sentinel_fields(const Place& place, const Topology& topology, std::string_view flags) {
  return {{"name", place.address()},
          {"ip", place.host},
          {"port", std::to_string(place.port)},
          {"runid", place.id},
          {"flags", std::string(flags) + (place.is_connected ? "" : ",s_down,disconnected")},
          {"config-epoch", std::to_string(topology.term.value)}};
}

/// The cluster as a Sentinel tells of one of its masters; `name` is what the client calls it.
Fields master_fields(std::string_view name, const Topology& topology) {
  Fields fields = sentinel_fields(*topology.leader(), topology, "master");
  fields.front().second = name;
  fields.emplace_back("num-slaves", std::to_string(topology.replicas().size()));
  fields.emplace_back("num-other-sentinels", std::to_string(topology.places.size() - 1));
  fields.emplace_back("quorum", std::to_string(topology.places.size() / 2 + 1));
  return fields;
}

void add_replicas(std::string& out, const Topology& topology, Protocol protocol) {
  add_array(out, topology.replicas().size());
  for (const Place& place : topology.replicas()) {
    Fields fields = sentinel_fields(place, topology, "slave");
    fields.emplace_back("master-link-status", topology.leader() == nullptr ? "err" : "ok");
    add_fields(out, fields, protocol);
  }
}

/// Every node answers as a Sentinel, so the others are this one's peers.
void add_other_sentinels(std::string& out, const Topology& topology, Protocol protocol) {
  const auto is_other = [&](const Place& place) { return place.node != topology.self; };
  add_array(out, static_cast<std::size_t>(std::ranges::count_if(topology.places, is_other)));
  for (const Place& place : topology.places)
    if (is_other(place)) add_fields(out, sentinel_fields(place, topology, "sentinel"), protocol);
}

}  // namespace

std::uint16_t slot_of(std::string_view name) {
  const std::size_t open = name.find('{');
  const std::size_t close = open == std::string_view::npos ? open : name.find('}', open + 1);
  // An empty tag is none.
  if (close != std::string_view::npos && close > open + 1) name = name.substr(open + 1, close - open - 1);
  return machine::slot_of_root(name);
}

std::string topology_id(ClusterId cluster, NodeId node) {
  return fmt::format("{:020x}{:020x}", cluster.value, node.value);
}

std::vector<bool> listed_groups(const NodeStatus& status, bool is_cluster_mode) {
  std::vector<bool> listed(std::max<std::size_t>(status.groups.size(), 1), true);
  if (!is_one_of_several_masters(status, is_cluster_mode)) return listed;
  const Topology topology = topology_of(status);
  for (std::size_t id = 0; id < listed.size(); ++id) {
    // As in CLUSTER SLOTS, a group without a known master counts as this node's.
    const NodeId leader = status.groups[id].leader;
    listed[id] = leader == status.self || std::ranges::count(topology.places, leader, &Place::node) == 0;
  }
  return listed;
}

NameCount count_listed(const NodeStatus& status, bool is_cluster_mode) {
  const std::vector<bool> listed = listed_groups(status, is_cluster_mode);
  NameCount count;
  for (std::size_t id = 0; id < listed.size(); ++id) {
    const GroupStatus& group = status.groups[id];
    const std::uint64_t names = listed[id] ? group.sequences + group.default_keys : 0;
    count.all += names;
    count.expiring += std::min(group.expiring_keys, names);
  }
  return count;
}

bool is_led(const NodeStatus& status) {
  return std::ranges::all_of(status.groups, [&](const GroupStatus& group) {
    const auto member = std::ranges::find(status.members, group.leader, &MemberStatus::id);
    return group.leader != kNobody && (member == status.members.end() || member->is_connected);
  });
}

std::vector<std::string> switch_master_texts(const LeaderChange& addresses) {
  const auto from = parse_address(addresses.from);
  const auto to = parse_address(addresses.to);
  std::vector<std::string> texts;
  if (!from || !to) return texts;
  for (const char* name : kMasterNames)
    texts.push_back(fmt::format("{} {} {} {} {}", name, from->host, from->port, to->host, to->port));
  return texts;
}

bool add_cluster_answer(std::string& out, const Command& command, const NodeStatus& status,
                        Protocol protocol) {
  const std::string_view verb = command[1];
  if (is_word(verb, "KEYSLOT") && command.size() == 3) {
    add_integer(out, slot_of(command[2]));
    return true;
  }
  if (command.size() != 2) return false;
  const Topology topology = topology_of(status);
  const bool has_one_master = status.groups.size() <= 1;
  const std::vector<SlotRange> ranges = ranges_of(status, topology);
  if (is_word(verb, "SLOTS")) {
    has_one_master ? add_slots(out, topology) : add_slots(out, ranges);
  } else if (is_word(verb, "SHARDS")) {
    has_one_master ? add_shards(out, topology, protocol) : add_shards(out, topology, ranges, protocol);
  } else if (is_word(verb, "NODES")) {
    add_bulk(out, has_one_master ? nodes_text(topology) : nodes_text(topology, ranges));
  } else if (is_word(verb, "INFO")) {
    add_bulk(out, cluster_info_text(status, topology));
  } else if (is_word(verb, "MYID")) {
    add_bulk(out, topology_id(status.cluster, status.self));
  } else {
    return false;
  }
  return true;
}

bool add_sentinel_answer(std::string& out, const Command& command, const NodeStatus& status,
                         Protocol protocol) {
  const std::string_view verb = command[1];
  const Topology topology = topology_of(status);
  const Place* leader = topology.leader();
  if (is_word(verb, "MYID") && command.size() == 2) {
    add_bulk(out, topology_id(status.cluster, status.self));
    return true;
  }
  if (is_word(verb, "MASTERS") && command.size() == 2) {
    add_array(out, leader == nullptr ? 0 : kMasterNames.size());
    for (const char* name : kMasterNames)
      if (leader != nullptr) add_fields(out, master_fields(name, topology), protocol);
    return true;
  }
  if (command.size() != 3) return false;
  if (is_word(verb, "GET-MASTER-ADDR-BY-NAME")) {
    if (leader == nullptr) {
      out += protocol == Protocol::Resp3 ? "_\r\n" : "*-1\r\n";
      return true;
    }
    add_array(out, 2);
    add_bulk(out, leader->host);
    add_bulk(out, std::to_string(leader->port));
  } else if (is_word(verb, "MASTER")) {
    leader == nullptr ? add_error(out, "ERR No leader is known: try again")
                      : add_fields(out, master_fields(command[2], topology), protocol);
  } else if (is_word(verb, "REPLICAS") || is_word(verb, "SLAVES")) {
    add_replicas(out, topology, protocol);
  } else if (is_word(verb, "SENTINELS")) {
    add_other_sentinels(out, topology, protocol);
  } else if (is_word(verb, "CKQUORUM")) {
    leader == nullptr ? add_error(out, "NOQUORUM no leader is known")
                      : add_simple(out, "OK a quorum of members follows the leader");
  } else {
    return false;
  }
  return true;
}

}  // namespace pawl::real::resp
