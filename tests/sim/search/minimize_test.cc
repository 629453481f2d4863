// Goal: a failing run becomes as small as it can be, and stays the same failure. Method: toys whose smallest
// failing runs are known.

#include "sim/search/minimize.h"

#include <gtest/gtest.h>

#include "sim/oracle/builtin.h"
#include "sim/oracle/history_check.h"
#include "tests/sim/search/toy.h"

namespace pawl::sim {
namespace {

/// Fails with `lost-twice` when the second of four faults is there and two messages were lost; or already
/// with `lost` when the first is and one was. Delays are mere noise.
ToyRule two_losses() {
  auto losses = std::make_shared<std::uint64_t>(0);
  auto faults = std::make_shared<std::vector<bool>>();
  return [=](const ToyEvent& event) -> std::string {
    while (faults->size() < 4) faults->push_back(event.knobs.chance("has_fault", 500'000));
    (void)event.link.within("delay", {200, 2'000}, Quiet::Least);
    (void)event.link.within("delay", {200, 2'000}, Quiet::Least);
    if (event.link.chance("loss", 100'000)) ++*losses;
    if ((*faults)[0] && *losses >= 1) return "lost";
    return (*faults)[1] && *losses >= 2 ? "lost-twice" : "";
  };
}

MinimizeSettings settings_of(const RunnerSource& source, std::uint64_t seed) {
  MinimizeSettings settings;
  settings.trials.source = source;
  settings.start = {seed, nullptr, std::nullopt};
  return settings;
}

TEST(Minimize, WhatIsNeededStays) {
  const RunnerSource source = toy(300, two_losses);
  for (const std::uint32_t jobs : {1U, 3U}) {
    MinimizeSettings settings = settings_of(source, failing_seed(source, "lost-twice"));
    settings.trials.job_count = jobs;
    const auto minimized = minimize(settings);
    ASSERT_TRUE(minimized.has_value());
    const ChoiceList& choices = minimized->smallest.choices;
    EXPECT_EQ(minimized->smallest.result.violation->oracle, "lost-twice");
    EXPECT_EQ(choices.size(), 3U) << to_text(choices);
    EXPECT_TRUE(choices.streams.at("knobs").contains({"has_fault", 1})) << to_text(choices);
    EXPECT_GT(minimized->size_at_first, 20U);
    EXPECT_FALSE(minimized->was_cut_short);
  }
}

TEST(Trials, OneThatIsUnderWayWhenTheTimeIsOverIsAbandoned) {
  double spent = 0;
  const Runner endless = [&](const RunSettings& run) {
    EXPECT_FALSE(run.should_stop());
    spent = 1;
    RunResult result;
    result.was_interrupted = run.should_stop();
    return result;
  };
  TrialSettings settings;
  settings.source = [&] { return endless; };
  settings.spent = [&] { return spent; };
  Trials trials(settings);
  EXPECT_TRUE(trials.all_failing(std::vector<Trial>(2), {}, 100).empty());
  EXPECT_EQ(trials.run_count(), 1U);
  EXPECT_EQ(trials.made(), 0U);
}

TEST(Minimize, TheListThatIsLeftMakesTheFailureAgain) {
  const RunnerSource source = toy(300, two_losses);
  const auto minimized = minimize(settings_of(source, failing_seed(source, "lost-twice")));
  ASSERT_TRUE(minimized.has_value());
  RunSettings again;
  again.choices = &minimized->smallest.choices;
  const RunResult result = source()(again);
  ASSERT_TRUE(fails(result, minimized->smallest.failure));
  EXPECT_EQ(result.events, minimized->smallest.result.events);
}

TEST(Minimize, AListOfChoicesIsMadeSmallAsASeedIs) {
  const RunnerSource source = toy(300, two_losses);
  Recording recording;
  RunSettings first;
  first.seed = failing_seed(source, "lost-twice");
  first.record = &recording;
  (void)source()(first);
  MinimizeSettings settings = settings_of(source, 999);
  settings.start = trial_of(sparse_list(recording));
  const auto minimized = minimize(settings);
  ASSERT_TRUE(minimized.has_value());
  EXPECT_EQ(minimized->smallest.size(), 3U);
}

TEST(Minimize, ValuesComeNearToTheirQuietOnes) {
  const RunnerSource source = toy(50, [] {
    return [](const ToyEvent& event) -> std::string {
      return event.link.within("delay", {200, 2'000}, Quiet::Least) > 700 ? "late" : "";
    };
  });
  const auto minimized = minimize(settings_of(source, failing_seed(source, "late")));
  ASSERT_TRUE(minimized.has_value());
  ASSERT_EQ(minimized->smallest.size(), 1U);
  const std::uint64_t value = minimized->smallest.choices.streams.at("link.a").begin()->second.value;
  EXPECT_GT(value, 500U);
  EXPECT_LE(value, 1'001U) << "half of it would do";
}

TEST(Minimize, WhatNeedsSlowLinksAndNoCertainDelayGetsASteadyOne) {
  const RunnerSource source = toy(500, [] {
    return [sum = std::make_shared<std::int64_t>(0)](const ToyEvent& event) -> std::string {
      *sum += event.link.within("delay", {0, 100}, Quiet::Least);
      return *sum > 20'000 ? "slow" : "";
    };
  });
  const auto minimized = minimize(settings_of(source, failing_seed(source, "slow")));
  ASSERT_TRUE(minimized.has_value());
  const std::string text = to_text(minimized->smallest.choices);
  EXPECT_EQ(minimized->smallest.size(), 1U) << text;
  EXPECT_TRUE(text.contains("steady delay 0 ")) << text;
  for (const ChoiceList& list : {list_of(text).value(), whole_list(minimized->smallest.recording)}) {
    RunSettings again;
    again.choices = &list;
    EXPECT_TRUE(fails(source()(again), minimized->smallest.failure));
  }
}

TEST(Minimize, ARunThatNeedsNothingIsTheQuietRun) {
  const RunnerSource source = toy(50, [] {
    return [](const ToyEvent& event) -> std::string {
      (void)event.link.chance("loss", 500'000);
      return event.number == 30 ? "always" : "";
    };
  });
  const auto minimized = minimize(settings_of(source, 1));
  ASSERT_TRUE(minimized.has_value());
  EXPECT_EQ(minimized->smallest.size(), 0U);
}

TEST(Minimize, AGoodRunIsNothingToMakeSmall) {
  const RunnerSource source = toy(5, [] { return [](const ToyEvent&) { return std::string(); }; });
  EXPECT_FALSE(minimize(settings_of(source, 1)).has_value());
}

TEST(Minimize, WithoutTimeTheRunStaysAsItIs) {
  const RunnerSource source = toy(300, two_losses);
  MinimizeSettings settings = settings_of(source, failing_seed(source, "lost-twice"));
  settings.trials.spent = [] { return 1.0; };
  const auto minimized = minimize(settings);
  ASSERT_TRUE(minimized.has_value());
  EXPECT_TRUE(minimized->was_cut_short);
  EXPECT_EQ(minimized->smallest.size(), minimized->size_at_first);
}

TEST(Minimize, NeverReturnsALongerRun) {
  const RunnerSource source = toy(1000, [] {
    return [](const ToyEvent& event) -> std::string {
      return event.link.chance("loss", 100'000) || event.number == 900 ? "lost" : "";
    };
  });
  const auto minimized = minimize(settings_of(source, 1));
  ASSERT_TRUE(minimized.has_value());
  ASSERT_LT(minimized->events_at_first, 900U);
  EXPECT_LE(minimized->smallest.result.events, minimized->events_at_first);
  EXPECT_EQ(minimized->smallest.size(), 1U);
}

constexpr std::uint64_t kLongRunEvents = 20'000;

/// The third loss or `fatal_event` spoils the history, which is checked only when the run ends.
RunResult run_checked_at_the_end(const RunSettings& settings, std::uint64_t fatal_event = 0) {
  ChoiceBook book(settings.seed);
  book.record_to(settings.record);
  book.follow(settings.choices);
  std::uint64_t early_check = 0;
  if (settings.choices != nullptr && settings.choices->streams.contains(kEarlyCheckStream))
    early_check = book.stream(kEarlyCheckStream).choose(kEarlyCheckLabel, kEventsMax + 1, 0);
  RunResult result;
  for (int losses = 0; result.events < std::min(kLongRunEvents, settings.events_max);) {
    ++result.events;
    if (book.stream("link.a").chance("loss", 100'000)) ++losses;
    if (!result.violation && (losses == 3 || result.events == fatal_event)) {
      result.violation = Violation{"linearizable", "stale read", result.events, {}, {}};
      result.violation->about = kRejectedHistory;
    }
    if (result.violation && result.events == early_check) break;
  }
  return result;
}

TEST(Minimize, CutsTheRunBeforeItSearches) {
  int long_runs = 0;
  const Runner runner = [&](const RunSettings& settings) {
    RunResult result = run_checked_at_the_end(settings);
    if (result.events > kLongRunEvents / 10) ++long_runs;
    return result;
  };
  const auto minimized = minimize(settings_of([&] { return Runner(runner); }, 1));
  ASSERT_TRUE(minimized.has_value());
  EXPECT_EQ(long_runs, 1);
  RunSettings again;
  again.choices = &minimized->smallest.choices;
  const RunResult replayed = runner(again);
  ASSERT_TRUE(replayed.violation.has_value());
  EXPECT_EQ(replayed.events, replayed.violation->step);
}

TEST(Minimize, DoesNotTradeAnEarlyCounterexampleForALateOne) {
  constexpr std::uint64_t kLate = 400;
  const Runner runner = [](const RunSettings& settings) { return run_checked_at_the_end(settings, kLate); };
  RunSettings first;
  first.seed = 1;
  const std::uint64_t early = runner(first).violation.value().step;
  ASSERT_LT(2 * early, kLate);
  const auto minimized = minimize(settings_of([&] { return Runner(runner); }, first.seed));
  ASSERT_TRUE(minimized.has_value());
  EXPECT_LE(minimized->smallest.result.events, 2 * early);
}

bool is_rejected(const std::string& model, const std::string& edn, bool is_complete) {
  Findings findings;
  check_history({edn, model, {}, [] { return std::vector<Story::Call>(); }, {}, is_complete}, findings);
  return !findings.is_clean();
}

TEST(CutHistory, AStaleElementIsNotLost) {
  const std::string start = "[0 :invoke :add 1] [0 :ok :add 1] [0 :invoke :read nil]";
  EXPECT_TRUE(is_rejected("set-full", start + "[0 :ok :read []]", true));
  EXPECT_FALSE(is_rejected("set-full", start + "[0 :ok :read []]", false));
  EXPECT_TRUE(is_rejected("set-full", start + "[0 :ok :read [2]]", false));
}

TEST(CutHistory, ADuplicateNamesItsElement) {
  Findings findings;
  const std::string edn =
      "{:process 0 :type :invoke :f :add :value 106}\n{:process 0 :type :ok :f :add :value 106}\n"
      "{:process 0 :type :invoke :f :read :value nil}\n{:process 0 :type :ok :f :read :value [106 106]}\n";
  check_history({edn, "set-full", {}, [] { return std::vector<Story::Call>(); }, {}, true}, findings);
  EXPECT_EQ(findings.violation().value().values, (std::vector<std::string>{"106-", "106"}));
}

TEST(CutHistory, AReplyWithOtherStepsIsAViolation) {
  EXPECT_TRUE(is_rejected("rw-register", "[0 :invoke :txn [[:w 1 1]]] [0 :ok :txn []]", false));
}

TEST(Failures, AreTheSameIfTheirWordsAreTheSame) {
  const auto failure = [](std::string oracle, std::string detail) {
    Findings findings;
    findings.violated(oracle, std::move(detail));
    return failure_of(*findings.violation());
  };
  EXPECT_EQ(failure("o", "node 3 votes for node 1"), failure("o", "node 2 votes for node 12"));
  EXPECT_EQ(failure("o", "s0.1: is lost"), failure("o", "b2.9: is lost"));
  EXPECT_NE(failure("o", "node 3 votes"), failure("p", "node 3 votes"));
  EXPECT_NE(failure("o", "node 3 votes"), failure("o", "node 3 leads"));
  const auto about = [](std::string detail, std::string thing) {
    Findings findings;
    findings.violated("o", std::move(detail), std::move(thing));
    return failure_of(*findings.violation());
  };
  EXPECT_EQ(about("Ann is refused", "kind 1"), about("Bob is refused", "kind 1"));
  EXPECT_NE(about("Ann is refused", "kind 1"), about("Ann is refused", "kind 2"));
}

}  // namespace
}  // namespace pawl::sim
