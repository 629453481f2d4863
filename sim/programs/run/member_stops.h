#pragma once
// A member that only forwards its calls still answers them, although the cluster can no longer bear a loss.
// So after the recovery this stops each member in turn, and demands service from the others.
//
// Invariants:
// - At most one member is stopped, and the next one only after it is ready again.
// - The others are accused only at the second stop of a member, before which all have had the time for
//   recovery to rejoin.
// - A member that leads is stopped after all others, because a failover may repair a follower.

#include <cstdint>
#include <utility>
#include <vector>

#include "sim/programs/plan/cluster.h"

namespace pawl::sim::external {

struct RunParts;

/// Whether the runs of this scenario can stop their members at all.
bool can_stop_members(const Cluster& cluster);

class MemberStops {
 public:
  explicit MemberStops(RunParts& run) : run_(run) {}

  /// Returns false if this run stops no member.
  bool begin();
  /// Returns true once it is over.
  bool advance();
  /// A server then gets SIGTERM. A node is paused instead, because nodes may keep their state in memory.
  bool keeps_down(std::uint32_t host) const {
    return host == current_ && (stage_ == Stage::Stopping || stage_ == Stage::Down);
  }
  /// Whether keeps_down() has changed since the last call.
  bool take_news() { return std::exchange(has_news_, false); }
  /// The others have served during the stop of every member.
  bool were_all_borne() const { return borne_count_ > 0 && borne_count_ == member_count_; }

 private:
  enum class Stage : std::uint8_t { Settling, Stopping, Down, Returning };

  void enter(Stage stage);
  void stop_next();
  void await_service();
  void await_return();
  bool is_ready() const;

  RunParts& run_;
  /// The members that have not been stopped yet.
  std::vector<std::uint32_t> waiting_;
  std::size_t member_count_ = 0;
  std::size_t borne_count_ = 0;
  std::uint32_t current_ = 0;
  Stage stage_ = Stage::Settling;
  SimTime stage_began_;
  bool has_news_ = false;
  /// The others have not served during the first stop of the current member.
  bool is_second_try_ = false;
};

}  // namespace pawl::sim::external
