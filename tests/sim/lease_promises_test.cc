// The lease oracle reports an expiry before the promised time, and nothing else.

#include "sim/pawl/oracle/lease_promises.h"

#include <gtest/gtest.h>

#include <array>

namespace pawl::sim {
namespace {

/// A lock is granted at time 0 for 1600 ms, which is 1700 ms with the drift allowance.
struct LeaseRig {
  explicit LeaseRig(std::int64_t drift_ppm = 0) : oracle(drift_ppm, findings) {
    oracle.appended({1});
    oracle.committed(
        {.index = {1}, .holders = std::array{model::HolderChange{{"a", 7}, true, milliseconds(1600)}}});
  }
  void at(std::int64_t ms) {
    Event event{};
    event.at = SimTime{} + milliseconds(ms);
    findings.begin_step(0, event);
  }
  void renew(std::int64_t ms, std::optional<std::string> key = {}) {
    at(ms);
    oracle.asked(
        {ClientRef{1}, machine::Request{std::move(key), machine::LockRenew{"a", 7, milliseconds(1600)}}});
  }
  void confirm(Duration left = {}) {
    oracle.answered({ClientRef{1}, machine::Locked{{.name = "a", .owner = "", .token = 7}, left}, kNobody});
  }
  bool may_end(std::int64_t ms, bool is_expiry = true) {
    at(ms);
    oracle.committed({{2},
                      std::array{machine::Request{{}, machine::LockRelease{"a", 7, is_expiry}}},
                      std::array{machine::Outcome{machine::Released{7}}},
                      std::array{model::HolderChange{{"a", 7}}}});
    return findings.is_clean();
  }

  Findings findings;
  LeasePromises oracle;
};

TEST(LeasePromises, AGrantCoversTheDriftAllowanceOnTheFastestClock) {
  EXPECT_FALSE(LeaseRig().may_end(1699));
  EXPECT_TRUE(LeaseRig().may_end(1700));
  EXPECT_FALSE(LeaseRig(kDriftLimitPpm).may_end(1649));
  EXPECT_TRUE(LeaseRig(kDriftLimitPpm).may_end(1650));
}

TEST(LeasePromises, AClientMayReleaseAtAnyTime) { EXPECT_TRUE(LeaseRig().may_end(1, false)); }

TEST(LeasePromises, ARenewalMustNotBeConfirmedAfterTheExpiry) {
  LeaseRig rig;
  rig.renew(1000);
  EXPECT_TRUE(rig.may_end(1700));
  rig.confirm();
  EXPECT_FALSE(rig.findings.is_clean());
}

TEST(LeasePromises, ARetryCountsFromTheFirstAttempt) {
  for (const std::int64_t end : {1799, 1800}) {
    LeaseRig rig;
    rig.renew(100, "key");
    rig.renew(900, "key");
    rig.confirm();
    EXPECT_EQ(rig.may_end(end), end == 1800);
  }
}

TEST(LeasePromises, TheRemainingTimeBindsTheLeaderThatReportedIt) {
  for (const bool has_new_leader : {false, true}) {
    LeaseRig rig;
    rig.oracle.asked({ClientRef{1}, machine::Query{machine::LockGet{"a"}}});
    rig.confirm(seconds(2));
    if (has_new_leader) rig.oracle.leader_elected();
    EXPECT_EQ(rig.may_end(1700), has_new_leader);
  }
}

}  // namespace
}  // namespace pawl::sim
