#pragma once
// Remembers the last known leader, and how long requests may wait for the next one.

#include <utility>

#include "core/node/group/step_context.h"

namespace pawl::node {

class LeaderTracker {
 public:
  LeaderTracker(const Options& options, const raft::Raft& raft, Instant now);

  /// Returns true if there is a new leader, or the same one in a new term.
  bool update(const StepContext& ctx);
  /// Whether there is no leader, but one is expected soon.
  bool awaits_election(const raft::Status& status, const StepContext& ctx) const;
  Instant wait_until() const { return wait_until_; }
  /// The last leader that this process has known, possibly itself, and its term.
  std::pair<NodeId, Term> last_known() const { return last_known_; }

 private:
  std::pair<NodeId, Term> last_known_;
  bool has_leader_ = false;
  Instant wait_until_;
};

}  // namespace pawl::node
