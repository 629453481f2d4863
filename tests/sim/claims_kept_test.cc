// Goal: the oracle objects to claims that are over and stay, and to a book of leases that grows without them.
// Method: real nodes that begin with claims, and statuses as a broken leader would show them.

#include "sim/pawl/oracle/claims_kept.h"

#include <gtest/gtest.h>

#include "core/node/command.h"
#include "core/node/group/group.h"
#include "sim/choice/stream.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// The first one holds the lock, the others stand in line.
machine::Lock claim(std::uint64_t token, ClusterTime ends) {
  return {.name = "n", .owner = "", .token = token, .lease = seconds(1), .ends = ends};
}

struct ClaimsRig {
  /// The leader shows these claims after it applied entry `applied`, at `at` by all clocks.
  std::string show(std::vector<machine::Lock> claims, std::uint64_t applied, Duration at,
                   std::uint64_t booked = 0, const node::Persist* persist = nullptr) {
    node::Options options;
    options.raft.self = NodeId{1};
    options.raft.members.voters = {NodeId{1}};
    node::Boot boot;
    boot.state.head.next_incarnation = 1000;
    boot.state.locks = std::move(claims);
    const node::Group machine(options, std::move(boot), Now{}, choices);
    node::Status status = machine.status();
    status.raft.role = raft::Role::Leader;
    status.applied = LogIndex{applied};
    status.applied_time = ClusterTime{} + at;
    status.booked_leases = booked;
    kept.stepped({.node = NodeId{1},
                  .life = 1,
                  .now = Instant{} + at,
                  .machine = machine,
                  .status = status,
                  .persist = persist,
                  .events = events,
                  .replies = {}});
    return findings.is_clean() ? "" : findings.violation()->oracle;
  }

  Findings findings;
  ClaimsKept kept{1, findings};
  Stream choices{1, "core.1"};
  std::vector<node::Event> events;
};

constexpr ClusterTime after(Duration time) { return ClusterTime{} + time; }

TEST(ClaimsKept, WhatIsOverGoes) {
  ClaimsRig rig;
  const std::vector<machine::Lock> claims{claim(1, after(seconds(9))), claim(2, after(seconds(5)))};
  EXPECT_EQ(rig.show(claims, 1, seconds(1)), "");
  EXPECT_EQ(rig.show(claims, 2, seconds(5) - nanoseconds(1)), "");
  EXPECT_EQ(rig.show(claims, 3, seconds(5)), oracle::kBounds);
}

TEST(ClaimsKept, OfManyThatAreOverSomeWaitForTheNextEntry) {
  ClaimsRig rig;
  std::vector<machine::Lock> claims;
  for (std::uint64_t token = 1; token <= 17; ++token) claims.push_back(claim(token, after(seconds(5))));
  EXPECT_EQ(rig.show(claims, 1, seconds(1)), "");
  EXPECT_EQ(rig.show({claims.back()}, 2, seconds(5)), "");
  EXPECT_EQ(rig.show({claims.back()}, 3, seconds(6)), oracle::kBounds);
}

TEST(ClaimsKept, NobodyStandsInLineForEver) {
  EXPECT_EQ(ClaimsRig().show({claim(1, machine::kNoEnd)}, 1, seconds(1)), "") << "it holds the lock";
  EXPECT_EQ(ClaimsRig().show({claim(1, after(seconds(9))), claim(2, machine::kNoEnd)}, 1, seconds(1)),
            oracle::kBounds);
}

TEST(ClaimsKept, TheBookForgetsWhatWasGivenBack) {
  const std::vector<machine::Lock> claims{claim(1, after(seconds(9))), claim(2, after(seconds(9)))};
  EXPECT_EQ(ClaimsRig().show(claims, 1, seconds(1), 2), "");
  EXPECT_EQ(ClaimsRig().show(claims, 1, seconds(1), 3), oracle::kBounds);
  ClaimsRig rig;
  const auto renewed = [](std::uint64_t token, Duration at) { return claim(token, after(at + seconds(1))); };
  const auto show_second = [&](std::uint64_t applied, Duration at) {
    return rig.show({renewed(2, at)}, applied, at, 2);
  };
  EXPECT_EQ(rig.show({renewed(1, seconds(1)), renewed(2, seconds(1))}, 1, seconds(1), 2), "");
  EXPECT_EQ(show_second(2, seconds(2)), "");
  // Twice a lease of a second, and a sixteenth.
  EXPECT_EQ(show_second(3, seconds(2) + milliseconds(2125)), "");
  EXPECT_EQ(show_second(4, seconds(2) + milliseconds(2126)), oracle::kBounds);
}

TEST(ClaimsKept, TheBookForgetsAnExpiryByItsEntrysQueueDeadline) {
  const machine::Request expiry{{}, machine::LockRelease{.name = "n", .token = 1, .is_over = true}};
  const Command command{.now = after(seconds(1)), .wall = {}, .requests = std::vector{expiry}};
  node::Persist persist;
  persist.log.append.emplace_back().index = LogIndex{2};
  persist.log.append.back().command = std::make_shared<const Command>(command);
  const Duration deadline = seconds(1) + command.rules.queue_time;
  ClaimsRig rig;
  EXPECT_EQ(rig.show({}, 1, seconds(1), 1, &persist), "");
  EXPECT_EQ(rig.show({}, 3, deadline - nanoseconds(1), 1), "");
  EXPECT_EQ(rig.show({}, 4, deadline, 1), oracle::kBounds);
}

}  // namespace
}  // namespace pawl::sim
