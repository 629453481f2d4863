#pragma once
// A node of pawl with what its host owes it: who its peers are with the folders that they have, rows that
// become durable late, the bytes of what it says, and an operator who is busy. The simulator gives it inputs
// and does its effects.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "core/base/member_id.h"
#include "core/node/member_order.h"
#include "core/node/node.h"
#include "sim/pawl/folder.h"
#include "sim/pawl/group_steps.h"
#include "sim/pawl/oracle/step_seen.h"
#include "sim/pawl/plan.h"
#include "sim/pawl/wire/byte_forms.h"
#include "sim/system/system.h"

namespace pawl::sim {

struct Pawl;
class PawlSession;

/// Of a node, and of each member that it was or is.
inline HostId host_of(NodeId member) { return HostId{pawl::node_of(member).value}; }
inline NodeId node_of(HostId host) { return NodeId{host.value}; }

/// What one host sends to another at once. A host knows its peers by the members that they are with the
/// folders that they have (core/base/member_id.h).
struct PawlMessage {
  NodeId from;
  NodeId to;
  /// Counts the starts of the sender's host.
  std::uint64_t life = 0;
  /// The sender has a folder that its cluster does not know, and greets.
  bool is_guest = false;
  std::vector<node::PeerMessage> parts{};
  /// Counts the messages of that start from 1 where links are ordered; otherwise 0.
  std::uint64_t number = 0;
  /// It has no parts, and stands for the first bytes of a message that is still arriving.
  bool is_incomplete = false;
};

struct PawlRequest {
  node::Ask content;
  node::WhenNotLeader when_not_leader = node::WhenNotLeader::Refuse;
  node::ConnectionId connection = node::kNoPipeline;
};

/// A node with what its newest step told.
class PawlNode {
 public:
  /// `bytes`: whether and how what it says and writes goes through its bytes.
  PawlNode(node::Node node, std::uint64_t life, std::optional<ByteForms> bytes, const Plan& plan)
      : node_(std::move(node)),
        life_(life),
        bytes_(std::move(bytes)),
        steps_per_change_(plan.steps_per_change),
        nodes_max_(plan.nodes_max),
        demotes_(plan.demotes),
        voters_min_(plan.voters_min),
        places_groups_(plan.places_groups),
        sets_priorities_(plan.sets_priorities),
        lies_ppm_(plan.lies_ppm),
        lost_view_ppm_(plan.lost_view_ppm),
        ill_timed_orders_ppm_(plan.ill_timed_orders_ppm),
        upgrades_(plan.upgrades),
        has_ordered_links_(plan.has_ordered_links),
        disk_quota_bytes_(plan.disk_quota_bytes),
        slow_step_ppm_(plan.slow_step_ppm),
        slow_step_max_(plan.slow_step_max),
        slow_time_max_(plan.slow_time_max),
        steps_(node_) {}

  Effects<Pawl> step(Now now, std::vector<Input<Pawl>>&& inputs, Choices& choices);

  /// What its host does while the last step is still taking its time; none once that is over.
  std::optional<Effects<Pawl>> while_busy(Instant now);
  /// Of all such steps of this process so far.
  Duration slow_time() const { return slow_time_; }
  /// When the last of them ends.
  Instant slow_until() const { return slow_until_; }
  /// The step before the newest, if it was slow.
  const std::optional<node::Stall>& ended_stall() const { return ended_stall_; }
  const node::Node& node() const { return node_; }
  /// By group.
  std::span<const GroupStep> groups() const { return steps_.all(); }
  /// Of group 0.
  const node::Status& status() const { return groups().front().status; }
  /// The newest one of each member.
  std::span<const PulseHeard> pulses() const { return pulses_; }
  /// What it was last told that its disk has left.
  std::uint64_t room_bytes() const { return room_bytes_; }
  /// As Plan::places_groups; and whether an operator has told this process to move one.
  bool places_groups() const { return places_groups_; }
  bool has_moved_a_group() const { return has_moved_a_group_; }

 private:
  void take(Instant now, Input<Pawl>&& input, std::vector<node::Input>& taken);
  void take(Instant now, Received<Pawl>&& received, std::vector<node::Input>& taken);
  bool is_out_of_order(const Received<Pawl>& received);
  void note(Instant now, const node::Input& input);
  Effects<Pawl> effects_of(node::NodeEffects&& did) const;
  const raft::Raft& first() const { return node_.group(kFirstGroup).raft(); }
  std::uint64_t work_done() const;
  void charge_time(Instant now, std::uint64_t work, Effects<Pawl>& effects, Choices& choices);
  void greet(Now now, Effects<Pawl>& effects);
  void hear_lies(Received<Pawl>& received, Choices& choices) const;
  void lose_view(node::RowsRead& read, Choices& choices) const;
  void tell_of_guests(Instant now, std::vector<node::Input>& inputs) const;
  void change_members(Instant at, std::vector<node::Input>& inputs, Choices& choices);
  void upgrade(std::vector<node::Input>& inputs, Choices& choices) const;
  void place_groups(std::vector<node::Input>& inputs, Choices& choices);
  void set_priority(std::vector<node::Input>& inputs, Choices& choices) const;
  bool is_left_alone_at_last() const { return node_.group_count() > 1 || sets_priorities_; }
  void demote(const raft::Configuration& now, std::vector<node::Input>& inputs, Choices& choices) const;
  void order(const node::MemberOrder& wanted, std::vector<node::Input>& inputs) const;
  void take_in_guests(Instant at, std::vector<node::Input>& inputs);
  bool is_lost(NodeId node) const;

  /// What another host is, as far as it has said so.
  struct Peer {
    NodeId member;
    std::uint64_t life = 0;
    /// The newest one that asked how far others are; what earlier ones said may be gone from its disk.
    std::uint64_t asked_in = 0;
    /// Its newest greeting as one whom the cluster does not know.
    std::optional<Instant> greeted_at{};
  };

  node::Node node_;
  std::uint64_t life_ = 0;
  std::optional<ByteForms> bytes_;
  std::uint64_t steps_per_change_ = 0;
  std::uint64_t nodes_max_ = 0;
  bool demotes_ = true;
  std::uint64_t voters_min_ = 1;
  Instant takes_in_guests_from_ = kNever;
  bool places_groups_ = false;
  bool sets_priorities_ = false;
  bool has_moved_a_group_ = false;
  std::uint64_t lies_ppm_ = 0;
  std::uint64_t lost_view_ppm_ = 0;
  std::uint64_t ill_timed_orders_ppm_ = 0;
  bool upgrades_ = false;
  bool has_ordered_links_ = false;
  std::uint64_t disk_quota_bytes_ = 0;
  std::uint64_t slow_step_ppm_ = 0;
  Duration slow_step_max_;
  Duration slow_time_max_;
  std::optional<node::Stall> ended_stall_;
  /// The slow step that is under way, and when its host next tells the others.
  std::optional<node::Stall> stall_;
  Instant busy_pulse_at_;
  Instant slow_until_;
  Duration slow_time_;
  std::uint64_t sent_ = 0;
  /// By sender and its start: the highest message number received.
  std::map<std::pair<HostId, std::uint64_t>, std::uint64_t> received_;
  std::uint64_t room_bytes_ = UINT64_MAX;
  GroupSteps steps_;
  RowsUnderWay rows_;
  std::vector<PulseHeard> pulses_;
  /// Where the end is judged the operator goes home soon after the clients, and lets the nodes rest.
  Instant operator_until_;
  /// Empty between two steps; kept for its memory.
  std::vector<node::Input> taken_;
  std::map<HostId, Peer> peers_;
  /// No greeting of any of them counts from then on.
  Instant guests_until_;
  /// When a node that its cluster does not know greets the others again.
  Instant greet_at_;
};

}  // namespace pawl::sim
