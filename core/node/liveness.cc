#include "core/node/liveness.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/base/member_id.h"

#include "core/raft/quorum.h"

namespace pawl::node {
namespace {

/// In timeouts. The first is shorter, so that a node that is given a group knows not to give it back.
constexpr std::int64_t kSmallerReachTimeouts = 2;
constexpr std::int64_t kGreaterReachTimeouts = 4;

Reach compare_reach(const Pulse& pulse, std::uint64_t own) {
  if (pulse.reach == 0 || own == 0) return Reach::Equal;
  if (pulse.reach < own) return Reach::Smaller;
  // A peer that does not hear this node cannot take over from it.
  return pulse.reach > own && !pulse.misses_receiver ? Reach::Greater : Reach::Equal;
}

}  // namespace

bool Liveness::hear(NodeId member, Instant now, const Pulse& pulse) {
  const bool is_news = !is_alive(member, pulse.life);
  if (pulse.is_busy) {
    Peer& busy = peers_[member];
    last_busy_at_ = busy.busy_at = now;
    if (!is_news) busy.heard_at = now;
    return false;
  }
  PAWL_SOMETIMES("node.peer-has-started-again-unnoticed", is_news && is_alive(member));
  // Earlier folders of its node never come back.
  if (!peers_.contains(member))
    std::erase_if(
        peers_, [&](const auto& it) { return node_of(it.first) == node_of(member) && !it.second.is_alive; });
  Peer& peer = peers_[member];
  if (is_news || !pulse.can_lead) note_failure(peer);
  if (pulse.can_lead && std::exchange(peer.is_failing, false))
    peer.failures = std::min(peer.failures, doublings_max_) + 1;
  const Instant since = is_news ? now : std::min(peer.can_lead_since, now);
  const Reach reach = compare_reach(pulse, reach_);
  peer = {.life = pulse.life,
          .heard_at = now,
          .can_lead_since = pulse.can_lead ? since : kNever,
          .is_alive = true,
          .misses_this_node = pulse.misses_receiver,
          .reach = reach,
          .reach_since = is_news || reach != peer.reach ? now : peer.reach_since,
          .has_room_since = pulse.is_tight ? kNever : std::min(peer.has_room_since, now),
          .busy_at = peer.busy_at,
          .failures = peer.failures,
          .is_failing = peer.is_failing};
  if (pulse.zone.empty())
    zones_.erase(node_of(member));
  else
    zones_[node_of(member)] = pulse.zone;
  return is_news;
}

void Liveness::hear_bytes(NodeId member, Instant now) {
  hear(member, now, {.life = of(member).life, .is_busy = true});
}

Duration Liveness::probation(std::uint32_t doublings) const {
  return timeout_ * (kSteadyTimeouts * (std::int64_t{1} << doublings));
}

void Liveness::note_failure(Peer& peer) const {
  if (peer.can_lead_since == kNever) return;
  if (peer.heard_at - peer.can_lead_since > probation(doublings_max_ + 1)) peer.failures = 0;
  peer.is_failing = true;
}

bool Liveness::is_on_probation(NodeId member, Instant now) const {
  const Peer peer = of(member);
  return peer.failures > 1 && peer.can_lead_since > now - probation(peer.failures - 1);
}

std::string_view Liveness::zone_of(NodeId member) const {
  const auto found = zones_.find(node_of(member));
  return found == zones_.end() ? std::string_view() : found->second;
}

void Liveness::discount(const Stall& stall) {
  for (auto& [member, peer] : peers_)
    if (peer.is_alive && peer.heard_at < stall.until)
      peer.heard_at = std::min(peer.heard_at + (stall.until - stall.from), stall.until);
}

bool Liveness::has_tight_peer(Instant now) const {
  return std::ranges::any_of(peers_, [&](const auto& it) {
    return it.second.has_room_since == kNever && now < it.second.heard_at + timeout_;
  });
}

void Liveness::lose(NodeId member) {
  const auto peer = peers_.find(member);
  if (peer == peers_.end()) return;
  note_failure(peer->second);
  peer->second.is_alive = false;
  peer->second.can_lead_since = kNever;
}

NodeId Liveness::expire_one(Instant now) {
  for (const auto& [member, peer] : peers_) {
    if (!peer.is_alive || now < peer.heard_at + timeout_) continue;
    PAWL_SOMETIMES("node.peer-falls-silent");
    lose(member);
    return member;
  }
  return kNobody;
}

Instant Liveness::next_expiry() const {
  Instant at = kNever;
  for (const auto& [member, peer] : peers_)
    if (peer.is_alive) at = std::min(at, peer.heard_at + timeout_);
  return at;
}

Liveness::Peer Liveness::of(NodeId member) const {
  const auto peer = peers_.find(member);
  return peer == peers_.end() ? Peer{} : peer->second;
}

bool Liveness::has_quorum(const raft::Configuration& members, NodeId self) const {
  const auto is_there = [&](NodeId member) {
    return member == self || is_alive(member) ? raft::Ballot::Granted : raft::Ballot::Missing;
  };
  return raft::vote_result(members, is_there) == raft::VoteResult::Won;
}

void Liveness::count_reach(const raft::Configuration& members, NodeId self) {
  reach_ = static_cast<std::uint64_t>(std::ranges::count_if(members.voters, [&](NodeId voter) {
    return voter == self || (is_alive(voter) && !of(voter).misses_this_node);
  }));
  if (has_quorum(members, self)) return;
  for (auto& [member, peer] : peers_) peer.is_failing = false;
}

Reach Liveness::reach_of(NodeId member) const {
  const Peer peer = of(member);
  const std::int64_t timeouts = peer.reach == Reach::Smaller ? kSmallerReachTimeouts : kGreaterReachTimeouts;
  return peer.is_alive && peer.heard_at >= peer.reach_since + timeout_ * timeouts ? peer.reach : Reach::Equal;
}

}  // namespace pawl::node
