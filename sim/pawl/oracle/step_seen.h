#pragma once
// One step of one node, as the oracles see it: before its effects are performed.

#include <cstdint>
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

struct NodeStep {
  NodeId node;
  std::uint64_t life = 0;
  /// What its clock showed.
  Instant now{};
  /// What came in with the step, in order.
  std::span<const Heard> heard{};
  const node::Node& machine;
  const node::Status& status;
  /// What it wants written; null: nothing.
  const node::Persist* persist = nullptr;
  const std::vector<node::Event>& events;
  std::span<const node::ClientReply* const> replies;
  /// When it wants to be woken.
  Instant wake_at = kNever;
  /// What its disk has left, as it was told.
  std::uint64_t room_bytes = 0;
};

}  // namespace pawl::sim
