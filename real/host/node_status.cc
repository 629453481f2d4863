#include "real/host/node_status.h"

#include <algorithm>

#include "core/base/member_id.h"
#include "core/machine/store/key_table.h"
#include "core/recovery/suspension.h"
#include "real/base/clock.h"
#include "real/host/limit_usage.h"
#include "real/host/readiness.h"

namespace pawl::real {
namespace {

void add_counts(const node::Status& group, node::Status& all) {
  all.disk_hangs = all.disk_hangs || group.disk_hangs;
  all.slow_write = std::ranges::max(all.slow_write, group.slow_write, {}, &node::SlowWrite::ended);
  all.waiting_requests += group.waiting_requests;
  all.waiting_bytes += group.waiting_bytes + group.forwarded_bytes;
  all.sequences += group.sequences;
  using Usage = machine::StoreUsage;
  for (const auto field : {&Usage::keys, &Usage::bytes, &Usage::history_bytes, &Usage::expiring_keys,
                           &Usage::holds, &Usage::queued, &Usage::stream_bytes})
    all.store.*field += group.store.*field;
  all.timed_keys += group.timed_keys;
  all.free_form_keys += group.free_form_keys;
  all.ephemeral_keys += group.ephemeral_keys;
  all.oldest_hold = std::max(all.oldest_hold, group.oldest_hold);
  all.oldest_key = std::max(all.oldest_key, group.oldest_key);
  all.oldest_free_form_key = std::max(all.oldest_free_form_key, group.oldest_free_form_key);
}

void add_clocks(const node::ClockReport& report, NodeStatus& status) {
  status.timestamps_ahead = report.timestamps_ahead;
  status.voters_clock = std::max(report.median, WallTime{});
  for (const node::ClockOffset& offset : report.offsets) {
    const auto member = std::ranges::find(status.members, node_of(offset.member), &MemberStatus::id);
    if (member != status.members.end()) member->clock_offset = offset.ahead;
  }
}

std::vector<NodeId> voting_nodes(const raft::Configuration& members) {
  return node::nodes_of({.voters = members.voters, .outgoing = members.outgoing});
}

void add_groups(const node::Node& node, NodeStatus& status) {
  status.groups.reserve(node.group_count());
  for (GroupId id; id.value < node.group_count(); id = id.next()) {
    const node::Group& group = node.group(id);
    node::Status own = group.status();
    // People know nodes, not their folders.
    own.raft.leader = node_of(own.raft.leader);
    own.raft.voted_for = node_of(own.raft.voted_for);
    status.groups.push_back({.leader = own.raft.leader,
                             .term = own.raft.term,
                             .applied = own.applied,
                             .sequences = own.sequences,
                             .voters = group.raft().members().voters.size(),
                             .digest = own.digest,
                             .rests = own.rests,
                             .nodes = voting_nodes(group.raft().settled_members().members),
                             .wanted_nodes = node.placement().nodes_of(id),
                             .is_elsewhere = own.is_hollow,
                             .is_catching_up = is_catching_up(group.raft()),
                             .level = std::max(group.raft().settled_members().members.level, kOldestLevel),
                             .default_keys = group.machine().keys().space("").key_count(),
                             .expiring_keys = own.store.expiring_keys});
    status.keys_expired_to = std::max(status.keys_expired_to, group.machine().answered().keys_expired_to());
    if (id == kFirstGroup) {
      status.groups.back().wanted_nodes = status.groups.back().nodes;
      status.node = own;
      status.node.waiting_bytes += own.forwarded_bytes;
    } else {
      add_counts(own, status.node);
    }
  }
}

void add_replication(const node::Node& node, NodeStatus& status) {
  for (GroupId id; id.value < node.group_count(); id = id.next()) {
    const raft::Raft& group = node.group(id).raft();
    const LogIndex commit = group.status().commit;
    for (const raft::Progress& follower : group.followers()) {
      const auto member = std::ranges::find(status.members, node_of(follower.node()), &MemberStatus::id);
      if (member == status.members.end()) continue;
      member->lag += commit.value - std::min(commit, follower.match()).value;
      if (!member->is_connected || !group.has_log(follower.node()) ||
          !group.members().is_voter(follower.node()))
        status.groups[id.value].is_under_replicated = true;
    }
  }
}

void add_zones(const node::Placement& placement, NodeStatus& status) {
  if (!placement.has_zones()) return;
  std::vector<std::vector<NodeId>> voters;
  voters.reserve(status.groups.size());
  for (const GroupStatus& group : status.groups) voters.push_back(group.nodes);
  status.zones = node::report_zones(placement, voters);
}

std::vector<std::string_view> suspensions_in(const node::Node& node) {
  std::vector<std::string_view> found;
  const auto add = [&](const char* kind) {
    if (node.group(kFirstGroup).machine().keys().find(recovery::kSuspensionSpace, kind) != nullptr)
      found.emplace_back(kind);
  };
  add(recovery::kKnownSequences);
  for (const char* kind : recovery::kSuspensions) add(kind);
  return found;
}

}  // namespace

NodeStatus node_status(const node::Node& node, const node::Options& options, const HostSettings& settings,
                       const Mail& mail, const Meter& meter) {
  const raft::Raft& first = node.group(kFirstGroup).raft();
  NodeStatus status{.cluster = settings.cluster, .self = settings.self, .node = {}, .members = {}};
  add_groups(node, status);
  status.fills = limit_usage(node, options);
  status.node.timed_keys_max = options.retention.timed_max;
  status.cache_bytes = node.cache().bytes();
  const std::uint64_t capacity = options.cache_bytes;
  status.cache_room_bytes = capacity - std::min(capacity, status.node.store.evictable_bytes);
  status.replicas = node.group_count() > 1 ? node.placement().replicas() : kNodesMax;
  for (const auto& [id, address] : settings.members) {
    status.members.push_back({.id = id,
                              .peer_address = text_of(address),
                              .client_addresses = client_addresses_of(id, settings, mail),
                              .is_connected = id == settings.self || mail.is_connected(id),
                              .standing = standing_of(first.members(), id),
                              .match = match_of(first, id),
                              .priority = node.placement().priority_of(id),
                              .zone = std::string(node.placement().zone_of(id))});
  }
  status.zone = options.zone;
  status.is_insecure = settings.is_insecure;
  add_zones(node.placement(), status);
  status.lineage = mail.lineage();
  if (node.awaits_operator()) {
    status.lineage.waiting = kCopiesAwaitOperator;
    status.lineage.awaits_init = true;
  }
  status.suspensions = suspensions_in(node);
  status.peers_refused = mail.refused_count();
  status.rejected_peers = mail.rejected_peers();
  for (const Guest& guest : mail.guests()) {
    status.guests.push_back({.id = guest.node,
                             .peer_address = text_of(guest.address),
                             .client_addresses = client_addresses_of(guest.node, settings, mail),
                             .is_connected = mail.is_connected(guest.node),
                             .standing = Standing::Guest});
  }
  add_replication(node, status);
  add_clocks(node.clock_report(read_clocks()), status);
  status.level = std::ranges::min_element(status.groups, {}, &GroupStatus::level)->level;
  status.is_ready = !status.node.is_retiring && meter.is_ready(read_monotonic());
  status.is_changing = is_changing(first);
  status.write_time = meter.write_time(read_monotonic());
  return status;
}

ClientAddresses client_addresses_of(NodeId member, const HostSettings& settings, const Mail& mail) {
  if (member == settings.self) return settings.own_addresses;
  return member == kNobody ? ClientAddresses{} : mail.client_addresses(member);
}

std::vector<NodeId> reachable_nodes(const raft::Raft& raft, NodeId self, const Mail& mail) {
  std::vector<NodeId> nodes{self};
  const Instant since = read_monotonic() - raft.options().election_timeout;
  for (const raft::Progress& follower : raft.followers())
    if (follower.heard_at >= since && mail.is_connected(follower.node()))
      nodes.push_back(node_of(follower.node()));
  return nodes;
}

}  // namespace pawl::real
