#pragma once
// Which damaged member may give up its folder now. While it runs it has in memory what was damaged, and its
// vote may be needed. Only a leader knows who else answers, so it decides, for one member at a time.

#include <algorithm>
#include <span>

#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/raft/quorum.h"
#include "core/wire/frame.h"

namespace pawl::real {

class Sparing {
 public:
  /// Who was told that it may go has gone by then, and is missed.
  static constexpr Duration kLeavingMax = seconds(10);

  struct Member {
    NodeId id;
    wire::Health health{};
    bool answers = true;
  };

  /// The first damaged one of `all` without whom those that can be counted on are most of any `replicas`
  /// voters, for on so many a group lives; else kNobody. `members` are committed, and in no change.
  NodeId choose(Instant now, const raft::Configuration& members, std::span<const Member> all,
                std::uint64_t replicas = kNodesMax) {
    const std::uint64_t of_a_group = std::min<std::uint64_t>(replicas, members.voters.size());
    const bool is_one_leaving = now < leaving_until_ && members.is_member(leaving_);
    for (const Member& one : all) {
      if (!one.health.is_damaged || !members.is_member(one.id) || (is_one_leaving && one.id != leaving_))
        continue;
      const auto is_missed = [&](NodeId voter) {
        const auto it = std::ranges::find(all, voter, &Member::id);
        // The new folder will need somebody's rows, and who reads damaged ones ends.
        return voter == one.id || it == all.end() || !it->answers || it->health.has_damaged_rows;
      };
      const auto missed = static_cast<std::uint64_t>(std::ranges::count_if(members.voters, is_missed));
      if (missed + raft::majority(of_a_group) > of_a_group) continue;
      leaving_until_ = now + kLeavingMax;
      return leaving_ = one.id;
    }
    return kNobody;
  }

 private:
  NodeId leaving_;
  Instant leaving_until_;
};

}  // namespace pawl::real
