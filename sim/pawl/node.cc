#include "sim/pawl/node.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/store/key_table.h"
#include "sim/pawl/impatient_operator.h"
#include "sim/pawl/system.h"
#include "sim/pawl/wire/lies.h"

namespace pawl::sim {
namespace {

/// How often a node that its cluster does not know says that it is there, and for how long it is taken to be
/// there.
constexpr Duration kGreetingInterval = milliseconds(200);
constexpr Duration kGreetingLasts = milliseconds(500);
constexpr Duration kOperatorStays = seconds(1);

bool tells_of_busy_peer(const node::Input& input) {
  const auto* message = std::get_if<node::FromPeer>(&input);
  if (message == nullptr) return std::holds_alternative<node::BytesArriving>(input);
  return std::ranges::any_of(message->messages, [](const node::PeerMessage& part) {
    const auto* pulse = std::get_if<node::Pulse>(&part);
    return pulse != nullptr && pulse->is_busy;
  });
}

}  // namespace

Effects<Pawl> PawlNode::step(Now now, std::vector<Input<Pawl>>&& inputs, Choices& choices) {
  std::vector<node::Input>& taken = taken_;
  for (Input<Pawl>& input : inputs) {
    if (auto* received = std::get_if<Received<Pawl>>(&input); lies_ppm_ != 0 && received != nullptr)
      hear_lies(*received, choices);
    if (auto* read = std::get_if<LookedUp<Pawl>>(&input))
      if (auto* rows = std::get_if<node::RowsRead>(&read->found)) lose_view(*rows, choices);
    if (const auto* written = std::get_if<Written>(&input)) rows_.tell(PersistSeq{written->number}, taken);
    take(now.monotonic, std::move(input), taken);
  }
  if (now.monotonic < guests_until_) tell_of_guests(now.monotonic, taken);
  const bool notes_all =
      bytes_ || is_left_alone_at_last() || ill_timed_orders_ppm_ != 0 || upgrades_ || slow_step_ppm_ != 0;
  for (const node::Input& input : taken)
    if (notes_all || tells_of_busy_peer(input)) note(now.monotonic, input);
  if (steps_per_change_ != 0 && first().is_leader()) change_members(now.monotonic, taken, choices);
  if (upgrades_ && first().is_leader() && now.monotonic < operator_until_) upgrade(taken, choices);
  if (ill_timed_orders_ppm_ != 0 && now.monotonic < operator_until_)
    give_ill_timed_orders(first(), now.monotonic, ill_timed_orders_ppm_, demotes_ ? voters_min_ : UINT64_MAX,
                          taken, choices);
  if (disk_quota_bytes_ != 0)
    node_.set_volume(
        {.free_bytes = std::min(room_bytes_, node::Volume().free_bytes), .quota_bytes = disk_quota_bytes_});
  ended_stall_ = std::exchange(stall_, std::nullopt);
  if (ended_stall_) node_.note_step_time(ended_stall_->from, ended_stall_->until);
  const std::uint64_t work_before = slow_step_ppm_ == 0 ? 0 : work_done();
  steps_.begin();
  node::NodeEffects did = node_.step(now, std::move(taken), choices, &steps_);
  steps_.end(node_, std::move(did.events));
  if (bytes_) bytes_->leave(did);
  rows_.note(did.write);
  Effects<Pawl> effects = effects_of(std::move(did));
  greet(now, effects);
  if (slow_step_ppm_ != 0)
    charge_time(now.monotonic, work_done() - std::min(work_done(), work_before), effects, choices);
  if (has_ordered_links_)
    for (Send<Pawl>& sent : effects.send) sent.message.number = ++sent_;
  return effects;
}

std::uint64_t PawlNode::work_done() const {
  std::uint64_t visits = 0;
  for (GroupId id; id.value < node_.group_count(); id = id.next())
    visits += node_.group(id).machine().keys().work().done();
  return visits;
}

/// A few keys stand for many: a write takes longer than an election timeout.
void PawlNode::charge_time(Instant now, std::uint64_t work, Effects<Pawl>& effects, Choices& choices) {
  constexpr Duration kTimePerVisit = milliseconds(60);
  if (work == 0 || slow_time_ >= slow_time_max_ || !choices.chance("node.slow_step", slow_step_ppm_)) return;
  stall_ = {now, now + std::min(kTimePerVisit * static_cast<std::int64_t>(work), slow_step_max_)};
  slow_until_ = stall_->until;
  slow_time_ = slow_time_ + (stall_->until - now);
  busy_pulse_at_ = now + first().options().heartbeat_interval;
  effects.wake_at = std::min({effects.wake_at, busy_pulse_at_, stall_->until});
}

std::optional<Effects<Pawl>> PawlNode::while_busy(Instant now) {
  if (!stall_ || now >= stall_->until) return std::nullopt;
  Effects<Pawl> effects;
  if (now >= busy_pulse_at_) {
    busy_pulse_at_ = now + first().options().heartbeat_interval;
    const NodeId self = first().options().self;
    for (const NodeId member : first().members().members())
      if (member != self)
        effects.send.push_back({host_of(member),
                                {.from = self,
                                 .to = member,
                                 .life = life_,
                                 .parts = {node_.busy_pulse()},
                                 .number = has_ordered_links_ ? ++sent_ : 0}});
  }
  effects.wake_at = std::min(busy_pulse_at_, stall_->until);
  return effects;
}

void PawlNode::take(Instant now, Input<Pawl>&& input, std::vector<node::Input>& taken) {
  std::visit(Overloaded{[&](Received<Pawl>& it) { take(now, std::move(it), taken); },
                        [&](Requested<Pawl>& it) {
                          taken.emplace_back(std::in_place_type<node::FromClient>,
                                             ClientRef{it.request.value}, std::move(it.content.content),
                                             it.content.when_not_leader, kNever, it.content.connection);
                        },
                        // A reply to who has gone is dropped by the host; the core would only search for it.
                        [&](GaveUp&) { taken.emplace_back(node::TimerFired{}); },
                        [&](Written& it) { taken.emplace_back(node::Persisted{PersistSeq{it.number}}); },
                        [&](LookedUp<Pawl>& it) { taken.emplace_back(std::move(it.found)); },
                        [&](HungUp& it) {
                          const auto known = peers_.find(it.peer);
                          if (known != peers_.end()) known->second.greeted_at.reset();
                          taken.emplace_back(node::PeerGone{known == peers_.end() ? node_of(it.peer)
                                                                                  : known->second.member});
                        },
                        [&](Room& it) {
                          room_bytes_ = it.bytes;
                          taken.emplace_back(node::DiskRoom{it.bytes});
                        },
                        [&](Woken&) { taken.emplace_back(node::TimerFired{}); },
                        [&](Leave&) { taken.emplace_back(node::Retire{}); }},
             input);
}

void PawlNode::note(Instant now, const node::Input& input) {
  if (std::holds_alternative<node::FromClient>(input)) operator_until_ = now + kOperatorStays;
  if (const auto* arriving = std::get_if<node::BytesArriving>(&input)) {
    const std::uint64_t life = pulse_of(arriving->peer, pulses_).life;
    std::erase_if(pulses_, [&](const PulseHeard& it) { return it.from == arriving->peer; });
    pulses_.push_back({.from = arriving->peer, .life = life, .at = now});
  }
  const auto* message = std::get_if<node::FromPeer>(&input);
  if (message == nullptr) return;
  if (bytes_) bytes_->received(*message);
  for (const node::PeerMessage& part : message->messages) {
    const auto* pulse = std::get_if<node::Pulse>(&part);
    if (pulse == nullptr) continue;
    std::erase_if(pulses_, [&](const PulseHeard& it) { return it.from == message->from; });
    pulses_.push_back({.from = message->from, .life = pulse->life, .at = now});
  }
}

void PawlNode::tell_of_guests(Instant now, std::vector<node::Input>& inputs) const {
  for (const auto& [host, peer] : peers_)
    if (peer.greeted_at && now < *peer.greeted_at + kGreetingLasts)
      inputs.emplace_back(node::GuestHeard{peer.member});
}

/// As a real host does with a view that nobody has used for a minute.
void PawlNode::lose_view(node::RowsRead& read, Choices& choices) const {
  if (read.part == 0 || !choices.chance("view.lost", lost_view_ppm_)) return;
  read = {.reader = read.reader,
          .part = read.part,
          .applied = {},
          .applied_time = {},
          .rows = {},
          .group = read.group};
}

/// Node 1 has a bug, or a folder that is not its own. Nobody may end because of it.
void PawlNode::hear_lies(Received<Pawl>& received, Choices& choices) const {
  if (received.from != HostId{1} || received.message.parts.empty()) return;
  if (!choices.chance("lie", lies_ppm_)) return;
  const bool is_lie = tell_a_lie(received.message.parts, choices);
  PAWL_SOMETIMES("wire.member-says-what-is-not-so", is_lie);
}

bool PawlNode::is_out_of_order(const Received<Pawl>& received) {
  std::uint64_t& highest = received_[{received.from, received.message.life}];
  if (received.message.number <= highest) return true;
  highest = received.message.number;
  return false;
}

/// What was meant for an earlier folder of this node is none of this one's.
void PawlNode::take(Instant now, Received<Pawl>&& received, std::vector<node::Input>& taken) {
  if (received.message.is_incomplete) {
    if (received.message.to == first().options().self &&
        received.message.life >= (peers_.contains(received.from) ? peers_.at(received.from).life : 0))
      taken.emplace_back(node::BytesArriving{received.message.from});
    return;
  }
  if (has_ordered_links_ && is_out_of_order(received)) return;
  PawlMessage& message = received.message;
  Peer& peer = peers_[received.from];
  // The end of a connection is the end of what was said on it.
  if (message.life > peer.life) peer = {message.from, message.life};
  if (message.life == peer.life && message.is_guest) {
    peer.greeted_at = now;
    guests_until_ = now + kGreetingLasts;
  }
  const bool is_for_me = message.to == first().options().self;
  PAWL_SOMETIMES("wire.message-is-for-a-lost-folder", !is_for_me && !message.is_guest);
  if (!is_for_me || message.parts.empty()) return;
  node::FromPeer input{message.from, std::move(message.parts)};
  if (node::asks_how_far(input)) peer.asked_in = std::max(peer.asked_in, message.life);
  PAWL_SOMETIMES("wire.message-is-from-before-its-folder-was-old", message.life < peer.asked_in);
  if (message.life >= peer.asked_in) taken.emplace_back(std::move(input));
}

Effects<Pawl> PawlNode::effects_of(node::NodeEffects&& did) const {
  Effects<Pawl> effects;
  if (!did.write.parts.empty()) {
    const std::uint64_t number = did.write.seq.value;
    const bool is_urgent = did.write.must_sync;
    effects.write.emplace(number, is_urgent, HostWrite{std::move(did.write), first().status().commit});
  }
  effects.send.reserve(did.send.size());
  for (node::Envelope& it : did.send)
    effects.send.push_back(
        {host_of(it.to),
         {.from = first().options().self, .to = it.to, .life = life_, .parts = std::move(it.messages)}});
  effects.answer.reserve(did.reply.size());
  for (const node::ReadRows& it : did.read) effects.lookup.push_back({it.part, it});
  for (node::ReadValues& it : did.load) effects.lookup.push_back({0, std::move(it)});
  for (node::ClientReply& it : did.reply) {
    // Clients know nodes, whatever their folders.
    it.leader = pawl::node_of(it.leader);
    effects.answer.emplace_back(RequestId{it.client.value}, std::move(it));
  }
  effects.wake_at = did.wake_at;
  return effects;
}

/// A node with an empty folder tells all others that it is there, whenever a connection begins. Here
/// connections come and go all the time, until it belongs to the cluster.
void PawlNode::greet(Now now, Effects<Pawl>& effects) {
  const raft::Raft& raft = first();
  const NodeId self = raft.options().self;
  if (pawl::node_of(self) == self || raft.settled_members().members.is_member(self)) return;
  if (now.monotonic >= greet_at_) {
    greet_at_ = now.monotonic + kGreetingInterval;
    for (const NodeId founder : raft.options().members.voters)
      if (founder != pawl::node_of(self))
        effects.send.push_back(
            {host_of(founder), {.from = self, .to = founder, .life = life_, .is_guest = true}});
  }
  effects.wake_at = std::min(effects.wake_at, greet_at_);
}

/// What an operator may want of a leader at any time.
void PawlNode::change_members(Instant at, std::vector<node::Input>& inputs, Choices& choices) {
  take_in_guests(at, inputs);
  if (is_left_alone_at_last() && at >= operator_until_) return;
  if (choices.choose("members.change", steps_per_change_) != 1) return;
  if (sets_priorities_ && choices.choose("members.or_priority", 2) != 0) return set_priority(inputs, choices);
  if (places_groups_ && choices.choose("members.or_groups", 4) != 0) return place_groups(inputs, choices);
  const raft::Configuration& now = first().members();
  const std::vector<NodeId> members = now.members();
  const NodeId one = members[choices.choose("members.one", members.size())];
  switch (choices.choose("members.order", 3)) {
    case 1: inputs.emplace_back(node::HandOver{choices.choose("members.any", 2) == 1 ? kNobody : one}); break;
    case 2: {
      const auto verb = static_cast<node::MemberVerb>(choices.choose("members.verb", 5));
      // One more than there are: people mistake numbers.
      const NodeId node{1 + choices.choose("members.node", first().options().members.voters.size() + 1)};
      // A node that is removed while it still has its folder would stay away for ever.
      const bool removes = verb == node::MemberVerb::Remove || verb == node::MemberVerb::Replace;
      // And one that nobody has started would never come.
      const std::vector<NodeId> nodes = node::nodes_of(now);
      const bool adds = verb == node::MemberVerb::Add && !std::ranges::binary_search(nodes, node);
      if ((removes && !is_lost(node)) || (adds && nodes.size() < nodes_max_)) break;
      order({.verb = verb,
             .node = node,
             .successor = pawl::node_of(one),
             .address = fmt::format("host-{}", choices.choose("members.host", 4))},
            inputs);
      break;
    }
    default:
      if (demotes_) demote(now, inputs, choices);
  }
}

/// The last step of `pawl upgrade finalize`. The site scenarios cover those before it.
void PawlNode::upgrade(std::vector<node::Input>& inputs, Choices& choices) const {
  raft::Configuration members = first().members();
  if (members.level == kSupportedLevel || members.is_joint() || !choices.chance("members.upgrade", 3'000))
    return;
  members.level = kSupportedLevel;
  inputs.emplace_back(node::ChangeMembers{std::move(members)});
}

void PawlNode::place_groups(std::vector<node::Input>& inputs, Choices& choices) {
  raft::Configuration members = first().members();
  if (members.is_joint()) return;
  const node::Placement now(members, node_.group_count(), node_.placement().replicas());
  const std::uint64_t nodes = first().options().members.voters.size();
  std::expected<std::string, std::string> annex;
  // One more than there are, here too.
  if (choices.choose("groups.order", 4) == 1) {
    annex =
        now.annex_after(node::SetReplicas{node::kReplicasMin - 1 + choices.choose("groups.replicas", nodes)});
  } else {
    const GroupId group{choices.choose("groups.which", node_.group_count() + 1)};
    const NodeId from{1 + choices.choose("groups.from", nodes + 1)};
    const NodeId to{1 + choices.choose("groups.to", nodes)};
    annex = now.annex_after(node::MoveGroup{group, from, to});
    has_moved_a_group_ = has_moved_a_group_ || (annex && *annex != now.annex());
  }
  if (!annex) return;
  members.annex = *std::move(annex);
  inputs.emplace_back(node::ChangeMembers{std::move(members)});
}

void PawlNode::set_priority(std::vector<node::Input>& inputs, Choices& choices) const {
  raft::Configuration members = first().members();
  if (members.is_joint()) return;
  const node::Placement now(members, node_.group_count(), node_.placement().replicas());
  const NodeId node{1 + choices.choose("priority.node", first().options().members.voters.size() + 1)};
  auto annex = now.annex_after(node::SetPriority{node, choices.choose("priority.which", 4)});
  if (!annex) return;
  members.annex = *std::move(annex);
  inputs.emplace_back(node::ChangeMembers{std::move(members)});
}

void PawlNode::order(const node::MemberOrder& wanted, std::vector<node::Input>& inputs) const {
  const raft::Configuration& now = first().members();
  if (now.is_joint()) return;
  if (auto target = node::members_after(now, wanted, nodes_max_))
    inputs.emplace_back(node::ChangeMembers{*target});
}

/// A node that was removed while it had no data directory is added again, a second after the operator sees
/// it.
void PawlNode::take_in_guests(Instant at, std::vector<node::Input>& inputs) {
  const std::vector<NodeId> nodes = node::nodes_of(first().members());
  for (const auto& [host, peer] : peers_) {
    if (peer.member == node_of(host) || std::ranges::binary_search(nodes, node_of(host))) continue;
    takes_in_guests_from_ = std::min(takes_in_guests_from_, at + seconds(1));
    if (at < takes_in_guests_from_) return;
    return order({.node = node_of(host), .folder = peer.member, .address = fmt::format("new-{}", host.value)},
                 inputs);
  }
  takes_in_guests_from_ = kNever;
}

/// Whether the member that the node is has lost its folder, as far as this one has heard.
bool PawlNode::is_lost(NodeId node) const {
  const auto peer = peers_.find(host_of(node));
  return peer != peers_.end() && !first().members().is_member(peer->second.member);
}

/// Some voters are to be learners from now on; at least one votes on.
void PawlNode::demote(const raft::Configuration& now, std::vector<node::Input>& inputs,
                      Choices& choices) const {
  const std::uint64_t kept = choices.choose("members.kept", now.voters.size());
  raft::Configuration target{.voters = {}, .outgoing = {}, .learners = now.learners, .level = now.level};
  for (std::uint64_t place = 0; place < now.voters.size(); ++place) {
    const bool votes_on = place == kept || choices.choose("members.votes", 2) == 0;
    (votes_on ? target.voters : target.learners).push_back(now.voters[place]);
  }
  if (target.voters.size() < voters_min_) return;
  std::ranges::sort(target.learners);
  inputs.emplace_back(node::ChangeMembers{std::move(target)});
}

}  // namespace pawl::sim
