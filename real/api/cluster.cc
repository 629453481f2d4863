#include "real/api/cluster.h"

#include <fmt/format.h>

#include <expected>
#include <string>
#include <utility>

#include "core/base/address.h"
#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "real/base/clock.h"

namespace pawl::real::api {
namespace {

v1::Role write_role(raft::Role role) {
  switch (role) {
    case raft::Role::Follower: return v1::FOLLOWER;
    case raft::Role::PreCandidate: return v1::PRE_CANDIDATE;
    case raft::Role::Candidate: return v1::CANDIDATE;
    case raft::Role::Leader: return v1::LEADER;
  }
  std::unreachable();
}

v1::Standing write_standing(Standing standing) {
  switch (standing) {
    case Standing::Voter: return v1::VOTER;
    case Standing::Learner: return v1::LEARNER;
    case Standing::Leaving: return v1::LEAVING;
    case Standing::Guest: return v1::GUEST;
  }
  std::unreachable();
}

void write_member(const MemberStatus& member, v1::Member& out) {
  out.set_id(member.id.value);
  out.set_peer_address(member.peer_address);
  out.set_grpc_address(member.client_addresses.grpc);
  out.set_resp_address(member.client_addresses.resp);
  out.set_connected(member.is_connected);
  out.set_standing(write_standing(member.standing));
  out.set_priority(member.priority);
  out.set_match_index(member.match.value);
  out.set_clock_offset_ms(member.clock_offset.value_or(Duration{}).ns / milliseconds(1).ns);
  out.set_zone(member.zone);
}

void write_zone(const node::ZoneReport& zone, v1::Zone& out) {
  out.set_name(zone.name);
  for (const NodeId node : zone.nodes) out.add_nodes(node.value);
  out.set_groups_at_risk(zone.groups_at_risk);
  out.set_cause(std::string(name_of(zone.risk)));
  out.set_explanation(zone.explanation);
}

std::string digest_text(const Digest& digest) {
  return fmt::format("{:016x}{:016x}", digest.high, digest.low);
}

void write_group(const GroupStatus& from, v1::Group& to) {
  to.set_leader_id(from.leader.value);
  to.set_term(from.term.value);
  to.set_sequences(from.sequences);
  to.set_voters(from.voters);
  to.set_rests(from.rests);
  for (const NodeId node : from.nodes) to.add_nodes(node.value);
  for (const NodeId node : from.wanted_nodes) to.add_wanted_nodes(node.value);
  to.set_catching_up(from.is_catching_up);
  to.set_feature_level(from.level);
  to.set_elsewhere(from.is_elsewhere);
  if (from.is_elsewhere) return;
  to.set_applied_index(from.applied.value);
  to.set_digest(digest_text(from.digest));
}

void write_status(const NodeStatus& from, v1::StatusReply& to) {
  const raft::Status& raft = from.node.raft;
  to.set_cluster_id(from.cluster.value);
  to.set_node_id(from.self.value);
  to.set_role(write_role(raft.role));
  to.set_term(raft.term.value);
  to.set_leader_id(raft.leader.value);
  to.set_last_index(raft.last.value);
  to.set_durable_index(raft.durable.value);
  to.set_commit_index(raft.commit.value);
  to.set_applied_index(from.node.applied.value);
  to.set_sequences(from.node.sequences);
  to.set_waiting_requests(from.node.waiting_requests);
  to.set_waiting_bytes(from.node.waiting_bytes);
  to.set_oldest_hold_ms(static_cast<std::uint64_t>(from.node.oldest_hold.ns / milliseconds(1).ns));
  to.set_timestamps_ahead_ms(static_cast<std::uint64_t>(from.timestamps_ahead.ns / milliseconds(1).ns));
  to.set_voters_clock_ms(static_cast<std::uint64_t>(from.voters_clock.ns / milliseconds(1).ns));
  to.set_keys_expired_to_ms(static_cast<std::uint64_t>(from.keys_expired_to.ns / milliseconds(1).ns));
  to.set_write_us(static_cast<std::uint64_t>(from.write_time.ns / 1000));
  to.set_digest(digest_text(from.node.digest));
  to.set_retiring(from.node.is_retiring);
  for (const MemberStatus& member : from.members) write_member(member, *to.add_members());
  for (const MemberStatus& guest : from.guests) write_member(guest, *to.add_guests());
  to.set_group_count(from.groups.size());
  to.set_replicas(from.replicas);
  to.set_groups_led(count_led(from));
  to.set_feature_level(from.level);
  to.set_supported_level(kSupportedLevel);
  to.set_directory_level(from.lineage.directory_level);
  to.set_ready(from.is_ready);
  to.set_disk_stalled(from.node.disk_hangs);
  if (const node::SlowWrite& slow = from.node.slow_write; read_monotonic() - slow.ended < seconds(60))
    to.set_slow_write_ms(static_cast<std::uint64_t>(slow.took.ns / milliseconds(1).ns));
  to.set_disk_full(from.node.disk_is_full);
  to.set_changing(from.is_changing);
  to.set_cluster_name(from.lineage.cluster);
  to.set_incarnation(from.lineage.incarnation);
  to.set_life(from.lineage.life);
  to.set_cache_room_bytes(from.cache_room_bytes);
  to.set_waiting(from.lineage.waiting);
  to.set_awaits_init(from.lineage.awaits_init);
  if (const identity::Succession& succession = from.lineage.succession; succession.awaits_takeover()) {
    to.set_awaits_takeover(true);
    to.set_takeover_declared(succession.stage == identity::Succession::Stage::Declared);
    for (const std::string& address : succession.untold_addresses()) to.add_untold_addresses(address);
  }
  to.set_insecure(from.is_insecure);
  to.set_zone(from.zone);
  for (const node::ZoneReport& zone : from.zones) write_zone(zone, *to.add_zones());
  for (const RejectedPeer& peer : from.rejected_peers) {
    v1::RejectedPeer& out = *to.add_rejected_peers();
    out.set_id(peer.id.value);
    out.set_count(peer.count);
    out.set_reason(peer.reason);
  }
  for (const Fill& fill : from.fills) {
    v1::Fill& out = *to.add_fills();
    out.set_name(std::string(fill.name));
    out.set_used(fill.used);
    out.set_max(fill.max);
  }
}

std::expected<Order, Error> read_change(const v1::ChangeMembersRequest& from) {
  using Verb = node::MemberVerb;
  const auto wrong = [](std::string why) {
    return std::unexpected(Error{ErrorCode::InvalidArgument, std::move(why)});
  };
  node::MemberOrder order{.verb = Verb::Add,
                          .node = {from.id()},
                          .folder = {},
                          .successor = {from.successor()},
                          .address = from.address()};
  if (from.id() == 0) return wrong("the node ID is missing");
  switch (from.change()) {
    case v1::ADD: break;
    case v1::REMOVE: order.verb = Verb::Remove; break;
    case v1::PROMOTE: order.verb = Verb::Promote; break;
    case v1::REPLACE: order.verb = Verb::Replace; break;
    case v1::SET_ADDRESS: order.verb = Verb::SetAddress; break;
    default: return wrong("the membership change is missing or from a newer version");
  }
  if (order.address.empty() && order.verb != Verb::SetAddress) return order;
  const auto address = parse_address(order.address);
  if (!address || address->port == 0 || order.address.size() > kAddressBytesMax)
    return wrong(fmt::format("'{}' is not a valid node address; use HOST:PORT", order.address));
  return order;
}

std::string_view verb_name(node::MemberVerb verb) {
  switch (verb) {
    case node::MemberVerb::Add: return "add";
    case node::MemberVerb::Remove: return "remove";
    case node::MemberVerb::Promote: return "promote";
    case node::MemberVerb::Replace: return "replace";
    default: return "set-address";
  }
}

}  // namespace

std::string describe_order(const Order& order) {
  return std::visit(
      Overloaded{[](const node::MemberOrder& it) {
                   return fmt::format("member {} {}", verb_name(it.verb), it.node.value);
                 },
                 [](const node::HandOver&) { return std::string("leader transfer"); },
                 [](const node::SetPriority& it) {
                   return fmt::format("leader priority {} {}", it.node.value, it.priority);
                 },
                 [](const node::MoveGroup& it) {
                   return fmt::format("group move {} {} {}", it.group.value, it.from.value, it.to.value);
                 },
                 [](const node::SetReplicas& it) { return fmt::format("group replicas {}", it.count); },
                 [](const Initialize& it) { return std::string(it.is_forced ? "init --force" : "init"); },
                 [](const TakeoverOrder& it) {
                   return fmt::format("takeover{}{}", it.is_forced ? " --force" : "",
                                      it.forgets ? " --forget" : "");
                 },
                 [](const FinalizeUpgrade&) { return std::string("upgrade finalize"); }},
      order);
}

v1::StatusReply status_reply(const v1::StatusRequest& request, const NodeStatus& status) {
  v1::StatusReply reply;
  write_status(status, reply);
  if (request.with_groups())
    for (const GroupStatus& group : status.groups) write_group(group, *reply.add_groups());
  return reply;
}

std::expected<Order, Error> read_order(const Message& request) {
  if (const auto* change = dynamic_cast<const v1::ChangeMembersRequest*>(&request))
    return read_change(*change);
  if (const auto* transfer = dynamic_cast<const v1::TransferLeadershipRequest*>(&request))
    return node::HandOver{{transfer->to()}};
  if (const auto* set = dynamic_cast<const v1::SetPriorityRequest*>(&request))
    return node::SetPriority{.node = {set->id()}, .priority = set->priority()};
  if (const auto* move = dynamic_cast<const v1::MoveGroupRequest*>(&request))
    return node::MoveGroup{.group = {move->group()}, .from = {move->from_node()}, .to = {move->to_node()}};
  if (const auto* set = dynamic_cast<const v1::SetReplicasRequest*>(&request))
    return node::SetReplicas{set->replicas()};
  if (const auto* takeover = dynamic_cast<const v1::TakeOverRequest*>(&request))
    return TakeoverOrder{.addresses = {takeover->addresses().begin(), takeover->addresses().end()},
                         .is_forced = takeover->force(),
                         .forgets = takeover->forget()};
  PAWL_CHECK(request.GetDescriptor() == v1::FinalizeUpgradeRequest::descriptor());
  return FinalizeUpgrade{};
}

}  // namespace pawl::real::api
