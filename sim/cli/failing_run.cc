#include "sim/cli/failing_run.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <memory>
#include <utility>

#include "sim/cli/complain.h"
#include "sim/cli/files.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/saved_failure.h"
#include "sim/run/determinism.h"

namespace pawl::sim {
namespace {

constexpr std::uint64_t kAssuredRuns = 40;

}  // namespace

std::vector<Option> options_of(FailingRun& run, const Subject& subject) {
  std::vector<Option> options{
      scenario_option(run.invocation.scenario),
      seed_option(run.seed, "seed of the failing run (default 1)"),
      {.name = "--choices",
       .about = "read the failing run's choices from this file",
       .place = &run.invocation.choices},
      oracles_off_option(run.invocation.oracles_off, subject),
      jobs_option(run.jobs, run.isolation),
  };
  add_evidence(options, run.evidence);
  add_isolation(options, run.isolation);
  options.push_back(
      {.name = "--seconds",
       .about = "end the search after this many wall-clock seconds",
       .place = Bounded<double, std::optional<double>>{&run.wall_seconds, kSecondsMin, kSecondsMax}});
  options.push_back(
      {.name = "--runs",
       .about = fmt::format("end the search after this many runs (default: {}, or as many as fit into 60 CPU "
                            "seconds for each job, if that is more)",
                            kAssuredRuns),
       .place = Bounded<std::uint64_t, std::optional<std::uint64_t>>{&run.runs, 1, kCountMax}});
  return options;
}

std::optional<Found> find(const Subject& subject, FailingRun& run) {
  auto scenario = subject.read(run.invocation.scenario);
  if (!scenario) {
    complain(scenario.error());
    return std::nullopt;
  }
  run.invocation.arguments = scenario->arguments;
  Trial start{run.seed, nullptr, std::nullopt};
  if (!run.invocation.choices.empty()) {
    auto list = read_choices(run.invocation.choices);
    if (!list) {
      complain(list.error());
      return std::nullopt;
    }
    start.choices = std::make_shared<const ChoiceList>(std::move(*list));
  } else {
    follow_saved_failure(stdout, *scenario, run.isolation, run.invocation);
  }
  run.invocation.origin = scenario->origin;
  scenario->runs = isolate(scenario->runs, run.jobs + 1, run.isolation);
  return Found{std::move(*scenario), std::move(start)};
}

bool is_repeatable(const FailingRun& run, const Found& found) {
  if (found.scenario.origin.failure == RunOrigin::Failure::Unchanged) return true;
  RunSettings settings;
  settings.seed = run.seed;
  settings.choices = found.start.choices.get();
  settings.oracles_off = run.invocation.oracles_off;
  settings.is_trial = true;
  const RunnerSource limited = with_run_limit(found.scenario.runs, std::nullopt);
  const RunResult result = with_determinism_check(limited, [](std::uint64_t) { return true; })()(settings);
  if (!is_nondeterministic(result) && !result.was_interrupted) return true;
  fmt::print("{}", verdict_text(run.invocation, result));
  return false;
}

TrialSettings trials_of(const FailingRun& run, const ScenarioFile& scenario) {
  TrialSettings settings;
  settings.source = scenario.runs;
  settings.job_count = run.jobs;
  settings.oracles_off = run.invocation.oracles_off;
  settings.runs_max = run.runs;
  settings.assured_runs = run.wall_seconds ? 0 : run.runs.value_or(kAssuredRuns);
  settings.is_stopped = is_interrupted;
  settings.are_runs_costly = scenario.has_sites;
  if (run.runs && !run.wall_seconds) return settings;
  // By default a busy machine searches as far as an idle one.
  settings.spent = [begin = std::chrono::steady_clock::now(), cpu_begin = cpu_time_with_workers(), run] {
    const std::chrono::duration<double> wall = std::chrono::steady_clock::now() - begin;
    const std::chrono::duration<double> cpu = cpu_time_with_workers() - cpu_begin;
    return run.wall_seconds ? wall.count() / *run.wall_seconds : cpu.count() / (run.seconds * run.jobs);
  };
  return settings;
}

}  // namespace pawl::sim
