// What a node does of its own accord, once in a heartbeat interval: it tells the others that it is there, and
// looks after some of the groups that it leads. With one group it need not, unless there are priorities or
// zones.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/node/commit/coordinator.h"
#include "core/node/group/apply_lag.h"
#include "core/node/node.h"

namespace pawl::node {
namespace {

/// In election timeouts. Nodes that do not agree on who is there would hand a group to and fro; each time its
/// clients wait.
constexpr std::int64_t kKept = 10;
/// Groups that one round looks at, for each that may take a step because of it.
constexpr std::uint64_t kLooksPerStep = 4;

}  // namespace

void Node::hear(NodeId member, Instant now, const Pulse& pulse) {
  if (!liveness_.hear(member, now, pulse)) return;
  // It knows nothing of what rests; and who rests under its earlier process must know that this has ended.
  for (GroupId id{1}; id.value < places_.size(); id = id.next()) {
    Place& place = places_[id.value];
    if (place.leads) place.inputs.emplace_back(PeerBack{});
    if (place.leads || raft_of(id).leader() == member) leave_for_later(id);
  }
}

/// Those that it led must elect another, and those that this node leads may have lost their quorum.
void Node::miss(NodeId member) {
  for (GroupId id{1}; id.value < places_.size(); id = id.next())
    if (group(id).rests() && (places_[id.value].leads || raft_of(id).leader() == member)) leave_for_later(id);
}

void Node::make_rounds(Work& work) {
  const Instant now = work.now.monotonic;
  for (NodeId silent = liveness_.expire_one(now); silent != kNobody; silent = liveness_.expire_one(now))
    miss(silent);
  if (now < round_at_) return;
  round_at_ = now + options_.raft.heartbeat_interval;
  disk_.look(now);
  tight_since_ = disk_quota_.is_reached() ? std::min(tight_since_, now) : kNever;
  send_pulses(work);
  follow_placement();
  if (is_retiring_) return;
  const auto state_of = [&](GroupId id) -> const machine::StateMachine& { return group(id).machine(); };
  coordinator_->tick(state_of, liveness_, options_, now);
  pass_on_coordinator_output(work);
  const Instant steady_since = now - options_.raft.election_timeout * kSteadyTimeouts;
  const Steward steward(raft_of(kFirstGroup), placement_, liveness_, steady_since,
                        tight_since_ <= steady_since);
  mind_the_first(steward, now);
  // A move takes a step in each round. The next one waits until it is over, or waits for who is away.
  const bool goes_on = moving_ != kFirstGroup && places_[moving_.value].leads &&
                       (mind(moving_, steward, now) || steward.is_catching_up(raft_of(moving_)));
  if (!goes_on) moving_ = kFirstGroup;
  const std::uint64_t others = places_.size() - 1;
  const std::uint64_t looks = std::min(others, options_.groups_per_step * kLooksPerStep);
  for (std::uint64_t look = 0, steps = 0; look < looks && steps < options_.groups_per_step; ++look) {
    minded_ = {minded_.value % others + 1};
    if (minded_ != moving_ && places_[minded_.value].leads && mind(minded_, steward, now)) ++steps;
    if (pools_ && pools_->has_excess_log(minded_)) leave_for_later(minded_);
    // A quiescent group takes no step for it.
    if (places_[minded_.value].group.forget_recent_history(now) && pools_) record_usage(minded_, {});
  }
}

void Node::follow_placement() {
  const raft::Configuration& members = raft_of(kFirstGroup).settled_members().members;
  if (members == placed_by_) return;
  placed_by_ = members;
  const bool is_first = awaits_first_placement();
  placement_ =
      Placement(members, options_.groups, is_first ? options_.large_cluster_replicas : options_.replicas);
  if (is_first) placement_.pin_replicas();
  is_placement_written_ = placement_.annex() == members.annex;
}

bool Node::awaits_first_placement() const {
  const std::uint64_t replicas = options_.large_cluster_replicas;
  return replicas > 0 && options_.groups > 1 && options_.raft.members.voters.size() >= replicas &&
         placed_by_.annex.empty();
}

FeatureLevel Node::highest_level() const {
  FeatureLevel level = kOldestLevel;
  for (const Place& place : places_) level = std::max(level, place.group.raft().members().level);
  return level;
}

void Node::send_pulses(Work& work) {
  const raft::Configuration& members = raft_of(kFirstGroup).members();
  liveness_.count_reach(members, options_.raft.self);
  Pulse pulse{.life = options_.life,
              .can_lead = can_lead(work.now.monotonic),
              .reach = liveness_.reach(),
              .is_tight = tight_since_ != kNever,
              .zone = options_.zone};
  for (const NodeId member : members.members()) {
    if (member == options_.raft.self) continue;
    std::vector<PeerMessage>& mail = mail_to(member, work.effects.send);
    pulse.misses_receiver = !liveness_.is_alive(member);
    mail.emplace_back(pulse);
    // The first write to a quiescent group must not be dated by the clocks of long ago.
    if (places_.size() > 1) mail.emplace_back(ClockReading{work.now.wall});
  }
}

bool Node::can_lead(Instant now) const {
  const raft::Raft& first = raft_of(kFirstGroup);
  const DiskWatch& disk = places_.size() == 1 ? group(kFirstGroup).disk() : disk_;
  if (is_retiring_ || disk.hangs() || disk.is_unfit(now) || first.is_silent()) return false;
  const auto reads_slowly = [&](const Place& it) {
    return it.group.applied() < it.group.raft().last_index() && !it.group.has_entries_to_apply() &&
           is_far_behind_commit(it.group.raft(), it.group.applied(), options_);
  };
  if (cache_.overflow() > 0 && std::ranges::any_of(places_, reads_slowly)) return false;
  return liveness_.has_quorum(first.members(), options_.raft.self);
}

/// A node that is down keeps the zone that it had.
Zones Node::unrecorded_zones() const {
  Zones changes;
  for (const NodeId member : placed_by_.members()) {
    const bool is_self = member == options_.raft.self;
    const std::string_view zone = is_self ? options_.zone : liveness_.zone_of(member);
    if ((is_self || liveness_.is_alive(member)) && zone != placement_.zone_of(member))
      changes.emplace(node_of(member), zone);
  }
  return changes;
}

void Node::mind_the_first(const Steward& steward, Instant now) {
  const raft::Raft& first = raft_of(kFirstGroup);
  // Who is handed it so that the one before can be removed must have time for that.
  if (!first.is_leader()) places_.front().keep_until = now + options_.raft.election_timeout * kSteadyTimeouts;
  if (!first.is_leader() || first.members_since() > first.status().commit) return;
  if (first.members().is_joint()) {
    if (!first.options().ends_changes) end_the_change(steward, now);
  } else if (const Zones zones = unrecorded_zones(); !is_placement_written_ || !zones.empty()) {
    // So that the next node that comes or goes moves groups from where they are.
    PAWL_SOMETIMES("node.placement-is-written-down");
    raft::Configuration members = first.members();
    members.annex = placement_.annex_after(zones);
    if (!members.annex.empty()) give(kFirstGroup, ChangeMembers{std::move(members)});
  } else if (steward.is_outranked()) {
    PAWL_SOMETIMES("node.leader-is-outranked");
    hand_over(kFirstGroup, steward, now);
  }
}

void Node::end_the_change(const Steward& steward, Instant now) {
  GroupId behind{1};
  while (behind.value < places_.size() && steward.has_followed(behind, raft_of(behind)))
    behind = behind.next();
  if (behind.value == places_.size()) {
    PAWL_SOMETIMES("node.all-groups-have-followed-a-change");
    give(kFirstGroup, EndChange{});
  } else if (!steward.stays(kFirstGroup)) {
    // The others send it no more, so it would never see that they have followed.
    hand_over(kFirstGroup, steward, now);
  }
}

/// Of a group that this node leads. True if there was something to do.
bool Node::mind(GroupId id, const Steward& steward, Instant now) {
  // Group 0 may hold a table with another replica count that this node has not replayed yet.
  if (awaits_first_placement() && !placed_by_.is_joint()) return false;
  auto next = steward.next_members(id, raft_of(id), moving_ == kFirstGroup || moving_ == id);
  // Raft could do without a leader that is to go, but whoever waits for an answer would lose it.
  if ((!next || !steward.stays(id)) && hand_over(id, steward, now)) return true;
  if (!next) return false;
  PAWL_SOMETIMES("node.group-follows-the-members-of-the-first");
  const auto is_new = [&](NodeId learner) { return !raft_of(id).members().is_member(learner); };
  if (moving_ == kFirstGroup && std::ranges::any_of(next->learners, is_new)) moving_ = id;
  give(id, ChangeMembers{*std::move(next)});
  return true;
}

bool Node::hand_over(GroupId id, const Steward& steward, Instant now) {
  Place& place = places_[id.value];
  const NodeId successor = successor_of(id, steward, now);
  const Term term = raft_of(id).term();
  const bool keeps_it = now < place.keep_until && (steward.stays(id) || place.handed_over_in == term);
  if (successor == kNobody || keeps_it) return false;
  const bool waits = liveness_.is_on_probation(successor, now) && steward.can_keep(id);
  PAWL_SOMETIMES("node.failing-node-is-handed-no-group", waits);
  if (waits) return false;
  // Each message of a transfer would wait behind large values, and the group would take no request meanwhile.
  const bool is_busy = now < liveness_.last_busy_at() + options_.raft.election_timeout * kKept;
  PAWL_SOMETIMES("node.busy-links-delay-a-transfer", is_busy && steward.can_keep(id));
  if (is_busy && steward.can_keep(id)) return false;
  place.handed_over_in = term;
  PAWL_SOMETIMES("node.hands-a-group-over-to-share-the-lead");
  place.keep_until = now + options_.raft.election_timeout * kKept;
  give(id, HandOver{successor});
  return true;
}

/// Connectivity comes first, then priorities, then ephemeral data, then the workload, then equal shares.
NodeId Node::successor_of(GroupId id, const Steward& steward, Instant now) const {
  if (group(id).ephemeral_keys().is_in_use(now) && steward.stays(id) &&
      steward.may_lead(id, options_.raft.self))
    return kNobody;
  const Workload& workload = places_[id.value].workload;
  const NodeId asker = workload.sole_asker(now);
  if (asker != kNobody && steward.can_take_over(raft_of(id), asker) && steward.may_lead(id, asker)) {
    PAWL_SOMETIMES("node.group-follows-its-workload");
    return asker;
  }
  const NodeId successor = steward.successor(id, raft_of(id));
  const bool is_kept =
      successor != kNobody && workload.has_drawn(now) && steward.may_lead(id, options_.raft.self);
  PAWL_SOMETIMES("node.keeps-a-group-that-its-clients-drew", is_kept);
  return is_kept ? kNobody : successor;
}

}  // namespace pawl::node
