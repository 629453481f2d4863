// The cluster's calendar is that of most clocks, whoever leads.
#include "core/node/group/calendar.h"

#include <gtest/gtest.h>

#include <array>
#include <cstdio>

#include "tests/node/cluster.h"

namespace pawl::node {
namespace {

constexpr WallTime kNoon{1'700'000'000'000'000'000};
constexpr std::array kThree{NodeId{1}, NodeId{2}, NodeId{3}};

TEST(Calendar, OneWrongClockOfThreeDoesNothing) {
  Calendar calendar(NodeId{1});
  const auto at = [](Duration off) { return Now{Instant{seconds(5).ns}, kNoon + off}; };
  EXPECT_EQ(calendar.read(at(seconds(3600)), kThree).wall, kNoon + seconds(3600))
      << "it knows no other clock";
  calendar.heard(NodeId{2}, Instant{seconds(5).ns}, {kNoon});
  calendar.heard(NodeId{3}, Instant{seconds(4).ns}, {kNoon});
  EXPECT_EQ(calendar.read(at(seconds(3600)), kThree).wall, kNoon + seconds(1));
  EXPECT_EQ(calendar.read(at(seconds(-3600)), kThree).wall, kNoon);
}

TEST(Calendar, OfTwoClocksTheLaterOneHolds) {
  Calendar calendar(NodeId{1});
  const Now now{Instant{}, kNoon};
  calendar.heard(NodeId{2}, now.monotonic, {kNoon - seconds(61)});
  EXPECT_EQ(calendar.read(now, kThree).wall, kNoon);
  calendar.heard(NodeId{2}, now.monotonic, {kNoon + seconds(61)});
  EXPECT_EQ(calendar.read(now, kThree).wall, kNoon + seconds(61));
  calendar.heard(NodeId{9}, now.monotonic, {kNoon + seconds(99)});
  EXPECT_EQ(calendar.read(now, kThree).wall, kNoon + seconds(61)) << "who has no vote has no say";
}

TEST(Calendar, OfTwoClocksTheOneThatJumpsChangesNothing) {
  const Now now{Instant{}, kNoon};
  const Calendar::Shown last{.wall = kNoon - seconds(10), .ago = seconds(9)};
  for (const Duration jump : {seconds(-3600), seconds(3600)}) {
    Calendar calendar(NodeId{1});
    calendar.heard(NodeId{2}, now.monotonic, {kNoon + jump});
    EXPECT_EQ(calendar.read(now, kThree, last).wall, kNoon);
    calendar.heard(NodeId{2}, now.monotonic, {kNoon});
    EXPECT_EQ(calendar.read({now.monotonic, kNoon + jump}, kThree, last).wall, kNoon) << "the leader's own";
  }
}

TEST(Calendar, WhatNoClockSaysIsPassedOver) {
  Calendar calendar(NodeId{1});
  const Now now{Instant{INT64_MAX / 4}, kNoon};
  for (const std::int64_t lie : {INT64_MIN, std::int64_t{-1}, INT64_MAX})
    calendar.heard(NodeId{2}, now.monotonic, {WallTime{lie}});
  EXPECT_EQ(calendar.read(now, kThree).wall, kNoon);
}

machine::Request next_under(std::int64_t ms) {
  char key[64];
  std::snprintf(key, sizeof key, "%08llx-%04llx-7000-8000-000000000000",
                static_cast<unsigned long long>(ms >> 16), static_cast<unsigned long long>(ms & 0xffff));
  return {key, machine::SequenceReserve{"orders", 1, machine::OnMissing::Create}};
}

TEST(Calendar, ALeaderWhoseClockIsWrongTakesTheKeysOfWhoIsRight) {
  for (const Duration off : {seconds(-3600), seconds(3600)}) {
    Cluster cluster(3);
    cluster.set_clock(1, off);
    cluster.set_clock(2, off);
    cluster.set_clock(3, off);
    const std::uint64_t leader = cluster.elect();
    for (std::uint64_t id = 1; id <= 3; ++id)
      if (id != leader) cluster.set_clock(id, {});
    cluster.pass(seconds(2));
    const std::int64_t right = cluster.now().wall.ns / 1'000'000;
    const auto is_taken = [&](std::int64_t ms) {
      const ClientRef client = cluster.ask(leader, next_under(ms));
      cluster.settle();
      return cluster.answer(client)->outcome.has_value();
    };
    EXPECT_TRUE(is_taken(right));
    EXPECT_FALSE(is_taken(right + 61'000)) << "too far ahead of most clocks";
  }
}

TEST(Calendar, OneClockThatWasAheadLeavesNoTrace) {
  for (const std::uint64_t size : {1U, 2U}) {
    Cluster cluster(size);
    cluster.set_clock(1, seconds(365 * 86400));
    const std::uint64_t leader = cluster.elect();
    const auto is_taken = [&](std::int64_t ahead_ms) {
      const ClientRef client = cluster.ask(leader, next_under(cluster.now().wall.ns / 1'000'000 + ahead_ms));
      cluster.settle();
      return cluster.answer(client)->outcome.has_value();
    };
    EXPECT_TRUE(is_taken(0));
    cluster.set_clock(1, {});
    cluster.pass(seconds(2));
    EXPECT_FALSE(is_taken(61'000)) << size;
  }
}

TEST(Calendar, ANewLeadersFirstEntryIsNotDatedByItsOwnClockAlone) {
  Cluster cluster(3);
  cluster.set_clock(1, seconds(-3600));
  // It waits for a leader, and is in the very first entry.
  const std::int64_t right = cluster.now().wall.ns / 1'000'000;
  const ClientRef client = cluster.ask(1, next_under(right), WhenNotLeader::Forward);
  ASSERT_EQ(cluster.elect(), 1U);
  cluster.settle();
  EXPECT_TRUE(cluster.answer(client)->outcome.has_value()) << cluster.answer(client)->outcome.error().detail;
}

}  // namespace
}  // namespace pawl::node
