// Goal: rules follow their signals, partial faults strike only their part, and the plan of a campaign leaves
// out no member. Method: the test takes the place of the world and of the hosts, with no process.

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "tests/sim/programs/run_fixture.h"

namespace pawl::sim::external {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;

struct RecordedControls final : FaultControls {
  bool trigger(std::uint32_t, HostId, std::string clause) override {
    if (is_armed) clauses.push_back(std::move(clause));
    return is_armed;
  }
  void end_early(std::uint32_t, Range) override { ++early_ends; }
  void end_all() override {}
  bool is_armed = true;

  std::vector<std::string> clauses;
  int early_ends = 0;
};

void add_rule(RunWithoutHosts& run, const std::string& signal, RecordedControls& controls) {
  run->faults.add({FaultKind::Pause, {}, TimerOrMessage{{.kind = FaultKind::Pause, .signals = {signal}}}});
  run->faults.timed_plans().front().guide->set_controls(controls);
}

void log_line(RunWithoutHosts& run, std::uint32_t host, const std::string& line) {
  run->faults.on_log(host, std::vector{line});
}

TEST(Rules, ANamedLineCountsOnlyDuringTheFaults) {
  RunWithoutHosts run;
  RecordedControls controls;
  add_rule(run, "leads * term", controls);
  run.make_servers_ready();
  log_line(run, 0, "leads the term 1");
  run.wait(seconds(1));
  log_line(run, 1, "follows in the term 2");
  log_line(run, 2, "leads the term 2");
  run->phases.begin_recovery();
  log_line(run, 0, "leads the term 3");
  EXPECT_THAT(controls.clauses, ElementsAre("n3 logged `leads the term 2`"));
}

TEST(Rules, ADrawnSignalIsRare) {
  RunWithoutHosts run;
  RecordedControls controls;
  add_rule(run, "*", controls);
  run.make_servers_ready();
  for (int i = 0; i < 50; ++i) log_line(run, 0, "served request " + std::to_string(i));
  run.wait(seconds(1));
  for (int i = 50; i < 60; ++i) log_line(run, 1, "served request " + std::to_string(i));
  EXPECT_THAT(controls.clauses, IsEmpty());
  for (int i = 0; i < 5; ++i) log_line(run, 1, "takes over");
  EXPECT_THAT(controls.clauses, testing::Contains("n2 logged `takes over`"));
}

TEST(Rules, EachRareSignalIsDrawnAboutEquallyOften) {
  SignalCensus census(3);
  for (const std::uint64_t signal : {1U, 2U, 2U, 2U, 2U, 3U}) {
    census.count(signal);
    census.offer(signal);
  }
  std::map<std::uint64_t, int> draws;
  for (std::uint64_t salt = 0; salt < 300; ++salt)
    for (const std::uint64_t signal : {1U, 2U, 3U}) draws[signal] += census.is_drawn(signal, salt) ? 1 : 0;
  EXPECT_EQ(draws[1] + draws[2] + draws[3], 300);
  for (const auto& [signal, count] : draws) EXPECT_GT(count, 70) << signal;
}

TEST(PartialFaults, AStopEndsWithItsFaultOrWithAKill) {
  for (const bool is_killed : {false, true}) {
    RunWithoutHosts run;
    run.begin_faults();
    const Occurrence stop{FaultKind::StopProcess, HostId{2}, run->now(), run->now() + seconds(1)};
    run->faults.on_fault(stop, seconds(1), {});
    EXPECT_TRUE(run->faults.partial().stops_processes(1));
    EXPECT_FALSE(run->faults.partial().stops_processes(0));
    is_killed ? run->faults.on_kill(1) : run->faults.on_healed(stop);
    EXPECT_FALSE(run->faults.partial().stops_processes(1));
  }
}

TEST(PartialFaults, TheRecoveryWaitsForAStoppedThread) {
  RunWithoutHosts run;
  run.begin_faults();
  run->faults.on_fault({FaultKind::StopThread, HostId{1}, run->now()}, seconds(9), {});
  EXPECT_THAT(run->record.events().faults, IsEmpty());
  run->faults.on_thread_stop(0);
  EXPECT_EQ(run->record.events().faults.size(), 1U);
  EXPECT_EQ(run->faults.sites_end(), run->now() + seconds(9));
}

TEST(PartialFaults, AHeldConnectionLetsAcknowledgementsAndOtherHostsPass) {
  RunWithoutHosts run;
  run.begin_faults();
  const Occurrence hold{FaultKind::HoldMessages, HostId{1}, run->now(), run->now()};
  run->faults.on_fault(hold, seconds(1), "n1 sent a request");
  const auto holds = [&](std::uint32_t from, std::uint32_t to, std::string bytes) {
    const Endpoint sender{from + 1U, true, {ip_of_host(from)}, {ip_of_host(to)}};
    return run->faults.partial().holds(to, {.sender = sender, .bytes = std::move(bytes)}, run->now());
  };
  EXPECT_FALSE(holds(1, 2, "append"));
  EXPECT_TRUE(holds(0, 1, "append"));
  EXPECT_FALSE(holds(0, 1, ""));
  run->faults.on_healed(hold);
  EXPECT_FALSE(holds(0, 1, "append"));
}

TEST(FailoverTrial, ItKeepsTheLongerOfTwoFailovers) {
  RunWithoutHosts run(small_cluster(), {.is_trial_of_failovers = true});
  RecordedControls controls;
  add_rule(run, "\n", controls);
  run->leaders.on_lead("n1", 0, false);
  // A stop that the world is not ready for does not count.
  controls.is_armed = false;
  run.begin_faults();
  run.wait(seconds(1));
  controls.is_armed = true;
  for (const std::uint32_t successor : {1U, 2U}) {
    run.wait(seconds(2));
    run.wait(seconds(successor == 1 ? 7 : 4));
    run->leaders.on_lead("n1", successor, true);
    run.wait({});
  }
  EXPECT_THAT(controls.clauses, ElementsAre("n1 has its turn", "n2 has its turn"));
  EXPECT_EQ(controls.early_ends, 2);
  EXPECT_EQ(run->failovers.result(), seconds(7));
}

TEST(Plan, TheDefaultCampaignGivesEachMemberEachOutageForAMinute) {
  for (const std::uint32_t percent : {10U, 25U, 100U}) {
    Cluster cluster = small_cluster();
    cluster.mix = {
        .outage_percent = percent, .outage_ms = {{5'000, 20'000}, {50'000, 120'000}}, .spared = {1}};
    std::multiset<std::string> outages;
    for (std::uint64_t seed = 1; seed <= default_run_count(cluster); ++seed) {
      ChoiceBook book(seed);
      PlainPlan plan;
      const RunStyle style = draw_style({cluster, seed}, plan, book.stream("knobs"));
      if (!style.planned_outage) continue;
      EXPECT_GE(plan.faults.at(0).lasts_ms.min, 60'000);
      outages.insert(plan.faults[0].host_names.at(0) + ' ' + std::string(name_of(plan.faults[0].kind)));
    }
    EXPECT_THAT(outages, ElementsAre("db kill-process", "db partition", "db stop-process", "n1 kill-process",
                                     "n1 partition", "n1 stop-process", "n3 kill-process", "n3 partition",
                                     "n3 stop-process"));
  }
}

}  // namespace
}  // namespace pawl::sim::external
