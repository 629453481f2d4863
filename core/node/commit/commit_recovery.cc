#include "core/node/commit/commit_recovery.h"

#include <algorithm>
#include <utility>

#include "core/base/marks.h"

namespace pawl::node {
namespace {

/// How long a live coordinator may keep a hold, in forwarding timeouts.
constexpr std::int64_t kHoldTimeouts = 3;

bool is_coordinator_alive(const commit::Prepare& prepare, const CommitRecovery::View& view) {
  if (prepare.node == view.options.raft.self.value) return prepare.boot_id == view.options.life;
  return view.liveness.is_alive({prepare.node}, prepare.boot_id);
}

}  // namespace

std::vector<Delivery> CommitRecovery::inspect(const View& view) {
  const Duration timeout = view.options.forward_timeout;
  const auto earlier = std::exchange(timers_, {});
  const auto is_due = [&](commit::Ledger::HoldKey hold, Duration wait, bool is_urgent) {
    const auto found = earlier.find(hold);
    Timer& timer = timers_[hold] = found == earlier.end() ? Timer{view.now + wait} : found->second;
    if (view.now < timer.due && (timer.has_fired || !is_urgent)) return false;
    timer = {view.now + timeout, true};
    return true;
  };
  std::vector<Delivery> deliveries;
  for (const auto& [number, hold] : view.ledger.holds()) {
    if (hold->expires_ns != 0) continue;
    // A new leader must not start the wait again, or frequent changes would keep the hold for good.
    const Duration age = std::max(view.calendar - WallTime{hold->wall_ns}, Duration{});
    if (is_due({view.group.value, number}, std::max(timeout * kHoldTimeouts - age, Duration{}),
               !is_coordinator_alive(*hold->prepare, view)))
      deliveries.push_back({{hold->prepare->home}, {commit::Resolve{view.group.value, number}}});
  }
  for (const auto& [hold, finish] : view.ledger.decisions())
    if (is_due(hold, timeout, false)) deliveries.push_back({{finish.group}, {finish}, view.group});
  PAWL_FAULT_POINT("commit.leader-recovers-a-transaction", !deliveries.empty());
  return deliveries;
}

}  // namespace pawl::node
