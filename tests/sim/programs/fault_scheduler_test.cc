// Goal: each fault strikes its target when its trigger fires, never otherwise, and is recorded. Method: the
// test takes the place of the world and of the hosts, with no process.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sim/programs/run_fixture.h"

namespace pawl::sim::external {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

std::optional<SiteHit> write_log(RunWithoutHosts& run, std::uint32_t host) {
  return run->faults.visit(host, false,
                           SiteCall{.program = "store", .call = "write", .path = "log", .writes_data = true});
}

std::optional<SiteHit> get_reply(RunWithoutHosts& run, std::uint32_t host, const std::string& peer_block) {
  const auto read =
      std::make_shared<const Exchange>(Exchange{{RequestKind::Role::Read, "GET", "GET"}, "GET x"});
  return run->faults.visit(host, false,
                           RequestVisit{read, true, peer_block, peer_block, host == kDriver, {}});
}

/// Returns a fault that draws a site every millisecond, and lasts 50 ms.
Fault drawn(SiteFaultKind kind, bool is_at_requests, std::vector<std::uint32_t> hosts = {}) {
  return {kind, {std::move(hosts)}, DrawnSite{is_at_requests, {1, 1}, {50, 50}}};
}

/// Makes 20 visits, 10 ms apart.
template <class Visit>
int count_hits(RunWithoutHosts& run, const Visit& visit) {
  int hits = 0;
  for (int i = 0; i < 20; ++i) {
    run.wait(milliseconds(10));
    hits += visit() ? 1 : 0;
  }
  return hits;
}

std::uint32_t site_of_log() {
  RunWithoutHosts run;
  write_log(run, 0);
  return run->faults.sites().entries().front().site.id;
}

TEST(FaultsAtSites, AGivenFaultStrikesOnlyItsVisit) {
  RunWithoutHosts run;
  run->faults.add_given(std::vector<SiteFault>{{SiteFaultKind::Pause, site_of_log(), 2}});
  run.begin_faults();
  EXPECT_FALSE(write_log(run, 0));
  EXPECT_FALSE(write_log(run, kDatabase));
  EXPECT_FALSE(write_log(run, kDatabase));
  EXPECT_TRUE(run->faults.pending());
  // The servers of a block share their sites.
  EXPECT_EQ(write_log(run, 1).value().kind, SiteFaultKind::Pause);
  EXPECT_FALSE(run->faults.pending());
  EXPECT_FALSE(write_log(run, 0));
  EXPECT_EQ(run->faults.sites_end(), run->now() + seconds(5));
  EXPECT_EQ(run->faults.first_interruption(), run->now());
  EXPECT_TRUE(run->faults.was_service_interrupted());
  EXPECT_FALSE(run->faults.was_setup_interrupted());
  ASSERT_EQ(run->record.events().faults.size(), 1U);
  EXPECT_THAT(run->record.events().faults[0].text, HasSubstr("n2 got pause@"));
}

TEST(FaultsAtSites, AFaultThatCannotApplyStaysPending) {
  RunWithoutHosts run;
  run->faults.add_given(std::vector<SiteFault>{{SiteFaultKind::LoseReply, site_of_log(), 1}});
  EXPECT_FALSE(write_log(run, 0));
  EXPECT_TRUE(run->faults.pending());
}

TEST(FaultsAtSites, ADrawnFaultStrikesOnlyItsTarget) {
  struct Case {
    std::vector<std::uint32_t> named;
    std::vector<std::uint32_t> spared;
    bool strikes;
  };
  for (const Case& each : std::vector<Case>{
           {{}, {}, true}, {{0}, {}, true}, {{1}, {}, false}, {{}, {0}, false}, {{0}, {0}, true}}) {
    Cluster cluster = small_cluster();
    cluster.mix.spared = each.spared;
    RunWithoutHosts run(cluster);
    run->faults.add(drawn(SiteFaultKind::KillProcess, false, each.named));
    run.begin_faults();
    EXPECT_EQ(count_hits(run, [&] { return write_log(run, 0); }), each.strikes ? 20 : 0);
    EXPECT_EQ(count_hits(run, [&] { return get_reply(run, 0, "db"); }), 0);
  }
}

TEST(FaultsAtSites, AFaultAtRequestsSparesDriversAndTheTrafficWithinACluster) {
  struct Case {
    SiteFaultKind kind;
    std::uint32_t host;
    std::string peer_block;
    std::vector<std::uint32_t> named;
    bool strikes;
  };
  using enum SiteFaultKind;
  for (const Case& each : std::vector<Case>{{KillProcess, 1, "db", {}, true},
                                            {KillProcess, 1, "n1", {}, false},
                                            {KillProcess, 1, "n1", {1}, true},
                                            {KillProcess, kDriver, "db", {}, false},
                                            {KillProcess, kDriver, "db", {kDriver}, true},
                                            {LoseReply, kDriver, "db", {}, true}}) {
    RunWithoutHosts run;
    run->faults.add(drawn(each.kind, true, each.named));
    run.begin_faults();
    EXPECT_EQ(count_hits(run, [&] { return get_reply(run, each.host, each.peer_block); }),
              each.strikes ? 20 : 0);
    // A lost reply takes no turn from other faults.
    EXPECT_EQ(run->faults.last_fault().has_value(), each.strikes && each.kind != LoseReply);
  }
}

TEST(FaultsAtSites, DrawnFaultsStrikeOnlyBetweenTheWarmUpAndTheRecovery) {
  RunWithoutHosts run;
  run->faults.add(drawn(SiteFaultKind::Pause, true));
  const auto visit = [&] { return get_reply(run, 0, "db"); };
  run.make_servers_ready();
  EXPECT_EQ(count_hits(run, visit), 0);
  run.wait(seconds(1));
  EXPECT_EQ(count_hits(run, visit), 20);
  run->phases.begin_recovery();
  EXPECT_EQ(count_hits(run, visit), 0);
}

TEST(FaultsAtSites, AGivenFaultStillStrikesTheRecoveryButNothingLater) {
  for (const bool has_recovered : {false, true}) {
    RunWithoutHosts run;
    run->faults.add_given(std::vector<SiteFault>{{SiteFaultKind::Crash, site_of_log(), 1}});
    run.begin_faults();
    run->phases.begin_recovery();
    if (has_recovered) run.make_servers_ready();
    EXPECT_EQ(write_log(run, 0).has_value(), !has_recovered);
  }
}

TEST(FaultsAtSites, AFaultDuringSetupCancelsTheRestOfTheRun) {
  Cluster cluster = small_cluster();
  cluster.hosts.push_back({HostSetup::Role::Setup, "setup"});
  RunWithoutHosts run(cluster);
  run->faults.add_given(std::vector<SiteFault>{{SiteFaultKind::Crash, site_of_log(), 1}});
  run.make_servers_ready();
  EXPECT_TRUE(write_log(run, 0));
  EXPECT_TRUE(run->faults.was_setup_interrupted());
  EXPECT_FALSE(run->faults.was_service_interrupted());
  EXPECT_EQ(run->faults.first_interruption(), kSimNever);
  EXPECT_TRUE(run->phases.has_nothing_to_drive());
}

TEST(TimedFaults, ReachTheWorldWithTheirTargetsAndAreRecorded) {
  RunWithoutHosts run;
  run->faults.add({FaultKind::Pause, {{0, kDatabase}}, TimerOrMessage{{.kind = FaultKind::Pause}}});
  run->faults.add(drawn(SiteFaultKind::Pause, false));
  const std::vector<FaultPlan> plans = run->faults.timed_plans();
  ASSERT_EQ(plans.size(), 1U);
  EXPECT_THAT(plans[0].hosts, ElementsAre(1, 4));
  run.begin_faults();
  const SimTime first = run->now();
  plans[0].guide->on_fault({FaultKind::Pause, HostId{4}, first}, {}, {});
  run.wait(seconds(1));
  plans[0].guide->on_fault({FaultKind::Pause, HostId{1}, run->now()}, {}, {});
  EXPECT_EQ(run->faults.first_interruption(), first);
  EXPECT_EQ(run->record.events().faults.at(0).text, "db got pause");
}

TEST(TimedFaults, AnOutageIsTheOnlyFaultOfItsRun) {
  for (const RunStyle::Kind kind : {RunStyle::Kind::Storm, RunStyle::Kind::Outage}) {
    RunWithoutHosts run(small_cluster(), {.kind = kind, .outage = seconds(10)});
    run.begin_faults();
    EXPECT_FALSE(run->faults.delays_faults());
    run->faults.on_fault({FaultKind::Pause, HostId{1}, run->now()}, {}, {});
    EXPECT_EQ(run->faults.delays_faults(), kind == RunStyle::Kind::Outage);
    for (const bool is_middle : {false, true, false}) {
      EXPECT_EQ(run->faults.is_middle_of_outage(), is_middle && kind == RunStyle::Kind::Outage);
      run.wait(milliseconds(4'500));
    }
  }
}

TEST(TimedFaults, TakeTheLeaderOrEachServerThatIsNotSpared) {
  Cluster cluster = small_cluster();
  cluster.mix.spared = {kDatabase};
  cluster.actions = {{.hosts = {0},
                      .at = seconds(1),
                      .every_ms = {},
                      .command = {},
                      .restart_with = {},
                      .adds = {2},
                      .removes = {}}};
  RunWithoutHosts run(cluster);
  std::multiset<std::uint64_t> taken;
  for (int i = 0; i < 4; ++i) taken.insert(run->faults.stand_in(run->choices).value);
  EXPECT_THAT(taken, ElementsAre(1, 1, 2, 2));
  run->leaders.on_lead("db", kDatabase, false);
  EXPECT_EQ(run->faults.leader(), kNoHost);
  run->leaders.on_lead("n1", 1, false);
  EXPECT_EQ(run->faults.leader(), HostId{2});
}

OperatorAction action_on(std::uint32_t host, std::int64_t at_ms) {
  return {.hosts = {host},
          .at = milliseconds(at_ms),
          .every_ms = {},
          .command = "true",
          .restart_with = {},
          .adds = {},
          .removes = {}};
}

TEST(Actions, BeginAtTheirMomentsAndLiveOnesTakeTurns) {
  Cluster cluster = small_cluster();
  cluster.actions = {action_on(0, 300), action_on(1, 200), action_on(2, 100)};
  cluster.actions[0].is_live = cluster.actions[1].is_live = true;
  cluster.actions[1].removes = {kDatabase};
  RunWithoutHosts run(cluster);
  EXPECT_EQ(run->faults.time_of_action(0), kSimNever);
  run.begin_faults();
  EXPECT_EQ(run->faults.time_of_action(0), run->now() + milliseconds(300));
  EXPECT_EQ(run->faults.host_in_turn(), 1U);
  EXPECT_EQ(run->members.duty_of(kDatabase), MemberDuty::Removed);
  for (int i = 0; i < 2; ++i) run->faults.begin_action(1);
  EXPECT_EQ(run->members.of(kDatabase), Membership::Leaving);
  EXPECT_EQ(run->record.events().faults.size(), 1U);
  run->faults.complete_action(1);
  EXPECT_EQ(run->members.of(kDatabase), Membership::Gone);
  EXPECT_EQ(run->faults.host_in_turn(), 0U);
  run->faults.begin_action(2);
  run->faults.complete_action(2);
  EXPECT_EQ(run->faults.stop_count(1), 0U);
  EXPECT_EQ(run->faults.stop_count(2), 1U);
  EXPECT_TRUE(run->faults.has_actions_left());
}

TEST(Actions, RecurringOnesEndWithTheFaultsUnlessTheyHaveBegun) {
  Cluster cluster = small_cluster();
  cluster.actions = {action_on(0, 0)};
  cluster.actions[0].every_ms = Range{1'000, 1'000};
  RunWithoutHosts run(cluster);
  run.begin_faults();
  run->faults.begin_action(0);
  run->phases.begin_recovery();
  ASSERT_TRUE(run->faults.has_actions_left());
  run->faults.complete_action(0);
  EXPECT_FALSE(run->faults.has_actions_left());
}

}  // namespace
}  // namespace pawl::sim::external
