#include "core/node/workload.h"

namespace pawl::node {
namespace {

/// In election timeouts: longer than a client that looks for the leader asks the wrong node.
constexpr std::int64_t kPeriod = 3;

}  // namespace

void Workload::count(Instant now, NodeId through, bool leads, const Options& options) {
  if (options.follow_requests == 0) return;
  if (now >= ends_at_) {
    const Duration period = options.raft.election_timeout * kPeriod;
    const bool is_sole = of_first_ >= options.follow_requests && of_first_ * 10 >= all_ * 9;
    sole_asker_ = is_sole && now < ends_at_ + period ? first_ : kNobody;
    ends_at_ = now + period;
    first_ = through;
    all_ = of_first_ = 0;
  }
  ++all_;
  if (through == first_) ++of_first_;
  // One period of the leader's lies in two of these.
  if (!leads && through == options.raft.self && all_ * 2 >= options.follow_requests)
    drawn_until_ = now + options.follow_for;
}

}  // namespace pawl::node
