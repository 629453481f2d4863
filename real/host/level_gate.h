#pragma once
// A new cluster raises the level of its data directories at bootstrap, and logs the level after its first
// election (core/identity/finalization.cc). Clients must not see a lower level in between.

#include "core/node/node.h"

namespace pawl::real {

class LevelGate {
 public:
  /// Call when the node starts to run, with the level of its data directory.
  void expect(FeatureLevel level, Instant now) {
    level_ = level;
    closed_until_ = now + kWaitMax;
  }
  void update(const node::Node& node, Instant now) {
    if (is_closed() && (now >= closed_until_ || node.highest_level() >= level_)) closed_until_ = kNever;
  }
  /// While the gate is closed, requests wait and the node is not ready.
  bool is_closed() const { return closed_until_ != kNever; }
  Instant wake_at() const { return closed_until_; }

 private:
  /// A member that is down or was rolled back can delay the level indefinitely.
  static constexpr Duration kWaitMax = seconds(5);

  FeatureLevel level_ = kOldestLevel;
  Instant closed_until_ = kNever;
};

}  // namespace pawl::real
