// Goal: each service level objects to a run that misses it, and to none that keeps it. Method: calls, faults
// and elections by hand; an election timeout of 300 ms, a heartbeat of 50 ms.

#include "sim/pawl/oracle/service.h"
#include "sim/pawl/oracle/rules.h"

#include <gtest/gtest.h>

namespace pawl::sim {
namespace {

SimTime at_ms(std::int64_t ms) { return SimTime{} + milliseconds(ms); }

struct ServiceRig {
  /// A call that began then and was acknowledged so much later.
  void call(std::int64_t ms, std::int64_t took_ms, bool reads = false) {
    node::Ask ask = machine::Request{"k", machine::SequenceReserve{"n"}};
    if (reads) ask = machine::Query{machine::SequenceGet{"n"}};
    const std::size_t number = chronicle.begin(0, std::move(ask), at_ms(ms));
    chronicle.end(number, machine::Reserved{}, 1, at_ms(ms + took_ms));
  }
  void fault(FaultKind kind, std::int64_t from_ms, std::int64_t to_ms, std::uint64_t host = 1) {
    faults.push_back({kind, HostId{host}, at_ms(from_ms), at_ms(to_ms)});
  }
  /// A call that began then, with what came of it so much later.
  void ask(std::int64_t ms, std::int64_t took_ms, node::Ask content, machine::Outcome outcome) {
    chronicle.end(chronicle.begin(0, std::move(content), at_ms(ms)), std::move(outcome), 1,
                  at_ms(ms + took_ms));
  }
  std::string verdict() {
    Findings findings;
    judge_service({chronicle, faults, elections, at_ms(60'000), plan}, findings);
    return findings.is_clean() ? "" : findings.violation()->oracle;
  }

  Chronicle chronicle;
  std::vector<Occurrence> faults;
  std::vector<Election> elections;
  Plan plan;
};

TEST(Service, WithoutAWordNothingIsJudged) {
  ServiceRig rig;
  rig.fault(FaultKind::Pause, 1000, 2000);
  EXPECT_EQ(rig.verdict(), "");
}

TEST(Service, AfterAFaultSomebodyIsServedSoon) {
  ServiceRig rig;
  rig.plan.service.first_ack_timeouts = 2;
  rig.fault(FaultKind::Pause, 1000, 2000);
  rig.call(900, 200);
  rig.call(1100, 500);
  EXPECT_EQ(rig.verdict(), "");
  ServiceRig late;
  late.plan.service.first_ack_timeouts = 2;
  late.fault(FaultKind::Pause, 1000, 2000);
  late.call(900, 200);
  late.call(1100, 501);
  EXPECT_EQ(late.verdict(), oracle::kService);
  ServiceRig all;
  all.plan.service.first_ack_timeouts = 2;
  all.fault(FaultKind::CrashAll, 1000, 2000);
  all.call(2300, 600);
  EXPECT_EQ(all.verdict(), "");
}

TEST(Service, OfSeveralDeathsOneIsHealedBeforeAnElectionTimeout) {
  for (const std::int64_t took : {240, 241}) {
    ServiceRig rig;
    rig.plan.service.quickest_ack_percent = 80;
    for (std::int64_t i = 1; i <= 4; ++i) {
      rig.fault(FaultKind::KillLeader, i * 3000, i * 3000 + 100);
      rig.call(i * 3000, i == 3 ? took : 700);
    }
    EXPECT_EQ(rig.verdict(), took == 240 ? "" : oracle::kService);
  }
}

TEST(Service, WhoIsAskedToLeaveHandsOver) {
  const auto verdict = [](std::int64_t next_ms, std::uint64_t asked) {
    ServiceRig rig;
    rig.plan.service.hand_over_percent = 50;
    rig.elections = {{at_ms(500), NodeId{1}}, {at_ms(next_ms), NodeId{2}}};
    rig.fault(FaultKind::Retire, 1000, 2000, asked);
    return rig.verdict();
  };
  EXPECT_EQ(verdict(1150, 1), "");
  EXPECT_EQ(verdict(1151, 1), oracle::kService);
  EXPECT_EQ(verdict(1151, 2), "") << "a follower has nothing to hand over";
}

TEST(Service, QuietCallsDoNotWaitForHeartbeats) {
  for (const bool reads : {false, true}) {
    const auto verdict = [&](int slow) {
      ServiceRig rig;
      rig.plan.service.quiet_p99_percent = 60;
      rig.fault(FaultKind::Pause, 30'000, 31'000);
      for (int i = 0; i < 200; ++i) rig.call(2000 + i * 10, i < slow ? 31 : 30, reads);
      // Near a fault everything may be slow.
      for (int i = 0; i < 50; ++i) rig.call(30'000 + i, 1000, reads);
      return rig.verdict();
    };
    EXPECT_EQ(verdict(2), "");
    EXPECT_EQ(verdict(3), oracle::kService);
  }
}

TEST(Service, ReadsDoNotWaitForDisks) {
  const auto verdict = [](int slow) {
    ServiceRig rig;
    rig.plan.service.reads_p99_percent = 60;
    rig.fault(FaultKind::SlowDisk, 1000, 50'000);
    for (int i = 0; i < 200; ++i) rig.call(2000 + i * 10, i < slow ? 31 : 30, true);
    for (int i = 0; i < 50; ++i) rig.call(2000 + i, 1000);
    return rig.verdict();
  };
  EXPECT_EQ(verdict(2), "");
  EXPECT_EQ(verdict(3), oracle::kService);
}

TEST(Service, WhileAFaultStandsSomebodyIsServed) {
  for (const bool is_silent : {false, true}) {
    ServiceRig rig;
    rig.plan.service.longest_silence_timeouts = 4;
    rig.fault(FaultKind::Crash, 1000, 50'000);
    for (std::int64_t at = 1000; at < 60'000; at += 1000)
      if (!is_silent || at != 30'000) rig.call(at, 0);
    EXPECT_EQ(rig.verdict(), is_silent ? oracle::kService : "");
  }
}

TEST(Service, OneBadDiskStopsNoChanges) {
  const auto verdict = [](FaultKind kind, std::uint64_t host, std::int64_t longest_ms) {
    ServiceRig rig;
    rig.plan.service.bad_disk_percent = 100;
    rig.fault(kind, 5000, 8000, host);
    // Reads need no disk: they show nothing.
    for (std::int64_t at = 5000; at < 8000; at += 10) rig.call(at, 0, true);
    for (std::int64_t at = 5000; at <= 8000; at += at == 6000 ? longest_ms : 100) rig.call(at, 0);
    return rig.verdict();
  };
  EXPECT_EQ(verdict(FaultKind::FullDisk, 1, 300), "");
  EXPECT_EQ(verdict(FaultKind::FullDisk, 1, 301), oracle::kService);
  EXPECT_EQ(verdict(FaultKind::HungDisk, 2, 301), oracle::kService);
  EXPECT_EQ(verdict(FaultKind::FullDisk, kNoHost.value, 301), "") << "all disks are full";
  EXPECT_EQ(verdict(FaultKind::Pause, 1, 301), "");
}

// -- locks --

machine::Request take(Duration lease, Duration wait) {
  return {"k", machine::LockAcquire{.name = "n", .owner = "", .lease = lease, .wait = wait}};
}
machine::Outcome locked(std::uint64_t token) {
  return machine::Locked{.lock = {.name = "n", .owner = "", .token = token}};
}
machine::Outcome lock_refused(ErrorCode code) { return std::unexpected(Error{code, ""}); }

/// Somebody takes the lock at 2 s, and somebody else stands in line for it from 3 s on.
struct LockRig : ServiceRig {
  explicit LockRig(Duration lease) {
    plan.service.lock_turn_percent = 50;
    plan.service.lock_news_percent = 50;
    ask(1999, 1, take(lease, {}), locked(1));
    ask(2999, 1, take(seconds(1), seconds(50)), machine::InLine{2});
  }
  void release_at(std::int64_t ms) {
    ask(ms - 1, 1, machine::Request{"r", machine::LockRelease{"n", 1}}, machine::Released{1});
  }
  void is_told_at(std::int64_t ms, machine::Outcome outcome) {
    ask(3500, ms - 3500, machine::Query{machine::LockAwait{"n", 2}}, std::move(outcome));
  }
};

TEST(Service, WhoIsNextInLineIsToldAtOnce) {
  for (const std::int64_t ms : {4025, 4026}) {
    LockRig given_back(seconds(20));
    given_back.release_at(4000);
    given_back.is_told_at(ms, locked(2));
    EXPECT_EQ(given_back.verdict(), ms == 4025 ? "" : oracle::kService);
    // A lease of 1.6 s lasts 1.7 s.
    LockRig forgotten(milliseconds(1600));
    forgotten.is_told_at(ms - 300, locked(2));
    EXPECT_EQ(forgotten.verdict(), ms == 4025 ? "" : oracle::kService);
  }
  LockRig still_in_line(seconds(20));
  still_in_line.release_at(4000);
  still_in_line.is_told_at(4200, machine::InLine{2});
  EXPECT_EQ(still_in_line.verdict(), oracle::kService);
  LockRig still_held(seconds(20));
  still_held.is_told_at(4200, machine::InLine{2});
  EXPECT_EQ(still_held.verdict(), "");
}

TEST(Service, AFreeLockIsRefusedToNobody) {
  for (const std::int64_t ms : {4025, 4026}) {
    LockRig rig(seconds(20));
    rig.release_at(4000);
    rig.ask(3100, 900, machine::Request{"r", machine::LockRelease{"n", 2}}, machine::Released{2});
    rig.ask(ms, 1, take(seconds(1), {}), lock_refused(ErrorCode::LockHeld));
    EXPECT_EQ(rig.verdict(), ms == 4025 ? "" : oracle::kService);
  }
}

TEST(Service, WhoWatchesALockHearsOfItAtOnce) {
  const auto verdict = [](std::uint64_t known, std::int64_t told_ms) {
    LockRig rig(seconds(20));
    rig.release_at(4000);
    rig.is_told_at(4000, locked(2));
    rig.ask(3600, told_ms - 3600, machine::Query{machine::LockGet{"n", machine::HolderSeen{known, ""}}},
            locked(2));
    return rig.verdict();
  };
  for (const std::uint64_t known : {0U, 1U}) {
    EXPECT_EQ(verdict(known, 4025), "");
    EXPECT_EQ(verdict(known, 4026), oracle::kService);
  }
}

TEST(Service, OfALockWithALostClaimNothingIsSaid) {
  LockRig rig(seconds(20));
  rig.ask(3000, 500, take(seconds(1), {}), lock_refused(ErrorCode::TimedOut));
  rig.release_at(4000);
  rig.is_told_at(5000, locked(2));
  EXPECT_EQ(rig.verdict(), "");
}

}  // namespace
}  // namespace pawl::sim
