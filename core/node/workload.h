#pragma once
// Through which node a group is asked. If that is nearly always the same one, and often, the group is better
// led there: no request is forwarded, and its entries share their syncs and messages with those of the other
// groups that the same clients use. ("Follow-the-workload" in CockroachDB.)
//
// Clients that look for the leader come wherever it is, and a leader cannot tell them from those that drew
// it. So a group stays only for a while; then it goes back, and is drawn again if it must.

#include <cstdint>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/node/group/group.h"

namespace pawl::node {

class Workload {
 public:
  /// A request or query came from a client of the member `through`, which may be this one. `leads`: whether
  /// this one does.
  void count(Instant now, NodeId through, bool leads, const Options& options);

  /// Who brought Options::follow_requests or more in the last period, and nine in ten of all; else kNobody.
  NodeId sole_asker(Instant now) const { return now < ends_at_ ? sole_asker_ : kNobody; }
  /// Whether this member has lately forwarded so much that it may have been handed the group for that.
  bool has_drawn(Instant now) const { return now < drawn_until_; }

 private:
  /// Of the period that is being counted.
  Instant ends_at_;
  std::uint64_t all_ = 0;
  /// Who asked first in it is mostly who asks most. If not, the next period will tell.
  NodeId first_;
  std::uint64_t of_first_ = 0;
  NodeId sole_asker_;
  Instant drawn_until_;
};

}  // namespace pawl::node
