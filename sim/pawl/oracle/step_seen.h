#pragma once
// One step of one node, as the oracles see it: before its effects are performed.

#include <cstdint>
#include <optional>
#include <span>
#include <vector>

#include "core/node/node.h"

namespace pawl::sim {

/// What another node said of who leads, or the end of the connection to it.
struct Heard {
  enum class What : std::uint8_t {
    Leader,     ///< entries, or a heartbeat
    Answer,     ///< to those
    Candidate,  ///< asks for a vote that nobody gives who hears a leader
    HandOver,   ///< a leader's order to campaign, or a vote that is asked for by such an order
    Vote,
    HangUp,
  };
  NodeId from;
  What what;
  Term term;
};

/// The newest word of a member that its process is there.
struct PulseHeard {
  NodeId from;
  std::uint64_t life = 0;
  Instant at{INT64_MIN / 2};
};

/// Long ago, if there was none.
inline PulseHeard pulse_of(NodeId member, std::span<const PulseHeard> pulses) {
  for (const PulseHeard& pulse : pulses)
    if (pulse.from == member) return pulse;
  return {};
}

/// Of one group on one node.
struct NodeStep {
  NodeId node;
  std::uint64_t life = 0;
  /// What its clock showed.
  Instant now{};
  /// What came in with the step, in order.
  std::span<const Heard> heard{};
  const node::Group& machine;
  const node::Status& status;
  /// What it wants written; null: nothing.
  const node::Persist* persist = nullptr;
  const std::vector<node::Event>& events;
  std::span<const node::ClientReply* const> replies;
  /// When it wants to be woken.
  Instant wake_at = kNever;
  /// What its disk has left, as it was told.
  std::uint64_t room_bytes = 0;
  /// What its node has heard so far.
  std::span<const PulseHeard> pulses{};
  /// What the slow steps of its process have taken so far, and when the last one ends.
  Duration slow_time{};
  Instant slow_until{};
  /// The node's step before this one, if that was slow.
  std::optional<node::Stall> follows{};
};

/// A group as its newest step left it.
struct GroupStep {
  node::Status status;
  Instant wake_at = kNever;
  /// That step was one of its node's newest. If not, the lists are empty.
  bool is_new = false;
  std::vector<Heard> heard{};
  std::vector<node::Event> events{};
  /// Only where there are several groups: else they are the node's.
  std::vector<node::FromClient> asked{};
  std::vector<node::ClientReply> replies{};
  /// What it was told of its disk: the newest durable write so far, and the free space in that step.
  PersistSeq persisted{};
  std::vector<std::uint64_t> free_bytes{};
};

/// Of a node with several groups.
struct GroupsStep {
  NodeId node;
  Instant now{};
  const node::Node& machine;
  std::span<const GroupStep> groups;
  std::span<const PulseHeard> pulses{};
  Instant wake_at = kNever;
  std::uint64_t room_bytes = UINT64_MAX;
  /// Its write says that the folder is old no more.
  bool is_current = false;
  /// By an operator's order: then nodes may hold more than others.
  bool has_moved_a_group = false;
  /// When its last slow step ends.
  Instant slow_until{};
};

}  // namespace pawl::sim
