// A leader that is in slow steps all the time keeps the leases that are renewed, and ends the others.

#include <gtest/gtest.h>

#include <tuple>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

Options with_lease_checkpoints() {
  Options options;
  options.lease_checkpoint_interval = seconds(1);
  return options;
}

/// The lease and the length of each step in milliseconds, and how often the holder renews before the load.
class BusyLeader : public testing::TestWithParam<std::tuple<int, int, int>> {
 protected:
  machine::LockRenew acquire(const std::string& name, std::optional<machine::Guard> session = {}) {
    const machine::LockAcquire acquire{name, "", session ? Duration{} : lease, {}};
    const ClientRef client = cluster.ask(1, machine::Request{{}, acquire, std::move(session)});
    cluster.settle();
    const machine::LockRenew renewal{
        name, std::get<machine::Locked>(cluster.answer(client).value().outcome.value()).lock.token, lease};
    for (int left = std::get<2>(GetParam()); left > 0 && acquire.lease == lease; --left) {
      cluster.ask(1, machine::Request{{}, renewal});
      cluster.settle();
    }
    return renewal;
  }

  /// False if the renewal, which has waited for the step, is refused.
  bool take_slow_step(std::optional<machine::LockRenew> renewal = {}) {
    const ClientRef client =
        cluster.stall(1, step, renewal ? std::optional<Ask>(machine::Request{{}, *renewal}) : std::nullopt);
    cluster.settle();
    // Otherwise the next step would count as the same one.
    cluster.tick(microseconds(10));
    cluster.settle();
    return !renewal || cluster.answer(client).value().outcome.has_value();
  }

  bool is_held(const std::string& name) {
    return cluster.node(1).machine().locks().first_holder(name) != nullptr;
  }

  const Duration lease = milliseconds(std::get<0>(GetParam()));
  const Duration step = milliseconds(std::get<1>(GetParam()));
  Cluster cluster{1, with_lease_checkpoints()};
  std::uint64_t leader = cluster.elect();
};

TEST_P(BusyLeader, AnAbandonedLeaseEndsWithinTheBoundAndARenewedOneStays) {
  const machine::LockRenew kept = acquire("kept");
  const machine::LockRenew session = acquire("a");
  acquire("a/inner", machine::Guard{"a", session.token});
  const Instant over = cluster.now().monotonic + machine::with_drift(lease);
  const Instant bound = over + machine::with_drift(std::min(lease, step)) * 3 + step * 4 + milliseconds(1);
  while (cluster.now().monotonic + step <= bound) {
    ASSERT_TRUE(take_slow_step(kept));
    ASSERT_TRUE(is_held("a") || cluster.now().monotonic > over);
  }
  EXPECT_FALSE(is_held("a"));
  EXPECT_FALSE(is_held("a/inner"));
  EXPECT_TRUE(is_held("kept"));
}

TEST_P(BusyLeader, ARenewalThatIsSentInTimeMayWaitForSeveralSteps) {
  const machine::LockRenew renewal = acquire("a");
  for (int round = 0; round < 5; ++round) {
    for (const Instant over = cluster.now().monotonic + lease; cluster.now().monotonic + step < over;)
      take_slow_step();
    take_slow_step();
    take_slow_step();
    ASSERT_TRUE(take_slow_step(renewal)) << "round " << round;
  }
}

// The longest step is also longer than the silence that counts as an outage.
INSTANTIATE_TEST_SUITE_P(Loads, BusyLeader,
                         testing::Combine(testing::Values(100, 1000, 10'000), testing::Values(60, 400, 2000),
                                          testing::Values(0, 2)));

}  // namespace
}  // namespace pawl::node
