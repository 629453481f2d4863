#pragma once
// A hand-over that somebody wants costs no client an answer. What is on its way to a leader when that stops
// leading is refused, or gets no answer at all; so the leader first lets the way run empty.
//
//   leader                                            every other node
//     | --- hold on -------------------------------->  | keeps what its clients ask from now on
//     | <-- the last requests that it forwards ------  |
//     | <-- hold on ---------------------------------  |
//     | keeps what its own clients ask, answers all    |
//     | before, and tells its successor to campaign    | brings what it kept to the next leader, in order

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::node {

/// From the leader of `term`, and back to it.
struct HoldOn {
  Term term;
};

/// The leader's side.
struct Parting {
  enum class Stage : std::uint8_t { AwaitsOthers, AwaitsAnswers, HandsOver };

  /// kNobody: whoever has most of the log.
  NodeId successor;
  Term term;
  /// Then it goes on, whoever and whatever is missing.
  Instant until;
  std::vector<NodeId> awaited{};
  Stage stage = Stage::AwaitsOthers;
};

}  // namespace pawl::node
