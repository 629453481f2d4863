// Goal: a phase waits for its hosts until its deadline, and then records what is missing. Method: the test
// says what the hosts have done, with no process.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "sim/programs/verdict/verdict.h"
#include "tests/sim/programs/run_fixture.h"

namespace pawl::sim::external {
namespace {

using testing::HasSubstr;

/// The run must be complete.
std::string unknown_of(RunWithoutHosts& run) {
  EXPECT_EQ(run->phase(), Phase::Done);
  run->phases.record_gaps();
  RunEvents events = run->record.events();
  events.end.is_complete = true;
  return verdict_of(events).unknown;
}

/// The servers answer the driver before and after the faults.
void recover(RunWithoutHosts& run) {
  run.begin_faults();
  run->service.on_reply("c1", 0, run->now());
  run->phases.begin_recovery();
  run.make_servers_ready();
  ASSERT_EQ(run->phase(), Phase::Recovered);
}

TEST(Phases, AServerHasItsTimeToBecomeReady) {
  for (const bool is_again : {false, true}) {
    RunWithoutHosts run;
    if (is_again) run.begin_faults();
    if (is_again) run->phases.begin_recovery();
    run->hosts[0].is_done = true;
    run.wait(milliseconds(9'999));
    EXPECT_TRUE(run.findings.is_clean());
    run.wait(milliseconds(1));
    EXPECT_EQ(run.findings.violation().value().detail,
              std::string("n2 did not become ready") + (is_again ? " again" : "") + " within 10000 ms");
  }
}

TEST(Phases, ADriverThatEndsInTimePasses) {
  RunWithoutHosts run;
  recover(run);
  run->phases.end_drivers();
  run.wait(seconds(89));
  EXPECT_EQ(run->phase(), Phase::Finishing);
  run->hosts[kDriver].is_done = true;
  run.wait({});
  EXPECT_EQ(unknown_of(run), "");
}

TEST(Phases, ADriverThatIsCutShortLeavesTheRunUnknownUnlessItIsEndless) {
  for (const bool is_endless : {false, true}) {
    Cluster cluster = small_cluster();
    cluster.hosts[kDriver].is_endless = is_endless;
    RunWithoutHosts run(cluster);
    recover(run);
    run->phases.end_drivers();
    if (!is_endless) run.wait(seconds(90));
    ASSERT_EQ(run->phase(), Phase::Stopping);
    run->hosts[kDriver].is_done = true;
    run.wait({});
    EXPECT_EQ(unknown_of(run).contains("c1 was cut short 90000 ms"), !is_endless);
  }
}

TEST(Phases, ACheckThatNeverEndsIsAViolation) {
  Cluster cluster = small_cluster();
  cluster.hosts.push_back({HostSetup::Role::Check, "check"});
  RunWithoutHosts run(cluster);
  recover(run);
  run->hosts[kDriver].is_done = true;
  run->phases.end_drivers();
  run.wait({});
  run.wait(seconds(90));
  EXPECT_EQ(run.findings.violation().value().oracle, "exit-status");
}

TEST(Phases, ARunWithoutEvidenceIsUnknown) {
  const auto unknown_after = [](bool is_answered, void (*spoil)(RunWithoutHosts&)) {
    RunWithoutHosts run;
    spoil(run);
    run.begin_faults();
    if (is_answered) run->service.on_reply("c1", 0, run->now());
    run->hosts[kDriver].is_done = true;
    run->phases.begin_recovery();
    run.make_servers_ready();
    run->phases.end_drivers();
    run.wait({});
    return unknown_of(run);
  };
  EXPECT_THAT(unknown_after(false, [](RunWithoutHosts&) {}), HasSubstr("no server answered a driver"));
  EXPECT_THAT(unknown_after(true, [](RunWithoutHosts& run) { run->hosts[1].unfinished_assertions = 1; }),
              HasSubstr("n2 left an unfinished message"));
  EXPECT_THAT(
      unknown_after(true, [](RunWithoutHosts& run) { run->faults.add_given(std::vector<SiteFault>{{}}); }),
      HasSubstr("never struck"));
}

TEST(Phases, AServiceThatStaysSilentAfterItsRestartIsAViolation) {
  RunWithoutHosts run;
  run.begin_faults();
  run->service.on_reply("c1", 0, run->now());
  run.wait(seconds(1));
  run->service.on_server_start(run->now());
  run->phases.begin_recovery();
  run.make_servers_ready();
  run.wait(seconds(1));
  run->service.on_request("c1", 0, run->now());
  EXPECT_EQ(run->phase(), Phase::Serving);
  run.wait(seconds(9));
  EXPECT_EQ(run.findings.violation().value().about, "no reply after the last restart");
}

/// Runs until the members are stopped, with a history of writes.
void recover_with_stops(RunWithoutHosts& run, const std::function<void(CallEnd)>& write) {
  run.begin_faults();
  write(CallEnd::Done);
  run->faults.on_fault({FaultKind::Pause, HostId{1}, run->now()}, {}, {});
  run->phases.begin_recovery();
  run.make_servers_ready();
  write(CallEnd::Done);
  run.wait(seconds(3));
  ASSERT_EQ(run->phase(), Phase::StoppingMembers);
}

TEST(Phases, MembersAreStoppedInTurnAndTheLeaderLast) {
  // This counts the stops of the leader during which the others do not serve.
  for (const int failures : {0, 1, 2}) {
    RunWithoutHosts run(small_cluster(), {.member_stops = RunStyle::MemberStops::Judged});
    const auto write = [&](CallEnd end) {
      run->service.on_call("c1", {.function = "write"}, run->now());
      run->service.on_call("c1", {.end = end}, run->now());
    };
    run->leaders.on_lead("n1", 0, false);
    recover_with_stops(run, write);
    const auto stop = [&](std::uint32_t member, Duration settling, bool serves) {
      run.wait(settling - seconds(1));
      ASSERT_FALSE(run->stops.keeps_down(member));
      run.wait(seconds(1));
      ASSERT_TRUE(run->stops.keeps_down(member));
      // A call does not count while the member is still running.
      write(CallEnd::Done);
      run->hosts[member].is_done = false;
      run.wait({});
      for (int i = 0; i < 3; ++i) write(CallEnd::Unknown);
      run.wait(seconds(9));
      ASSERT_TRUE(run->stops.keeps_down(member));
      if (serves) write(CallEnd::Done);
      run.wait(seconds(1));
      EXPECT_FALSE(run->stops.keeps_down(member));
      run.make_servers_ready();
    };
    stop(1, seconds(3), true);
    stop(2, seconds(3), true);
    stop(0, seconds(3), failures == 0);
    if (failures > 0) stop(0, run->times.recovery, failures == 1);
    EXPECT_EQ(run->phase(), Phase::Recovered);
    EXPECT_EQ(run->stops.were_all_borne(), failures < 2);
    EXPECT_EQ(run.findings.is_clean(), failures < 2);
  }
}

TEST(Phases, ARunIsCalmBeforeItsFirstFaultAndAfterItsRecovery) {
  RunWithoutHosts run;
  EXPECT_EQ(run->phases.calm_since(), kSimNever);
  run.begin_faults();
  EXPECT_EQ(run->phases.calm_since(), SimTime{});
  run->faults.on_fault({FaultKind::Pause, HostId{1}, run->now()}, {}, {});
  EXPECT_EQ(run->phases.calm_since(), kSimNever);
  run->service.on_reply("c1", 0, run->now());
  run->phases.begin_recovery();
  run.make_servers_ready();
  EXPECT_EQ(run->phases.calm_since(), run->now());
  run->hosts[0].is_done = false;
  EXPECT_EQ(run->phases.calm_since(), kSimNever);
}

}  // namespace
}  // namespace pawl::sim::external
