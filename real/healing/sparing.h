#pragma once
// Which damaged member may give up its folder now. While it runs it has in memory what was damaged, and its
// vote may be needed. Only a leader knows who else answers, so it decides, for one member at a time.

#include <algorithm>
#include <span>

#include "core/base/time.h"
#include "core/raft/quorum.h"

namespace pawl::real {

class Sparing {
 public:
  /// Who was told that it may go has gone by then, and is missed.
  static constexpr Duration kLeavingMax = seconds(10);

  /// One of `damaged` without whom those who are `answering` are most of the voters; else kNobody. `members`
  /// are committed, and in no change.
  NodeId choose(Instant now, const raft::Configuration& members, std::span<const NodeId> damaged,
                std::span<const NodeId> answering) {
    const bool is_one_leaving = now < leaving_until_ && members.is_member(leaving_);
    for (const NodeId one : damaged) {
      if (!members.is_member(one) || (is_one_leaving && one != leaving_)) continue;
      const auto stays = [&](NodeId voter) {
        return voter != one && std::ranges::count(answering, voter) > 0 ? raft::Ballot::Granted
                                                                        : raft::Ballot::Missing;
      };
      if (raft::vote_result(members, stays) != raft::VoteResult::Won) continue;
      leaving_until_ = now + kLeavingMax;
      return leaving_ = one;
    }
    return kNobody;
  }

 private:
  NodeId leaving_;
  Instant leaving_until_;
};

}  // namespace pawl::real
