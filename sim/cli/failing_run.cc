#include "sim/cli/failing_run.h"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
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
  options.push_back({.name = "--seconds",
                     .about = "end the search after this many wall-clock seconds",
                     .place = OptionalAmount{&run.wall_seconds, kSecondsMin, kSecondsMax}});
  options.push_back(
      {.name = "--runs",
       .about = fmt::format("end the search after this many runs (default: {}, or as many as fit into 60 CPU "
                            "seconds for each job, if that is more)",
                            kAssuredRuns),
       .place = OptionalCount{&run.runs, 1, kCountMax}});
  return options;
}

std::expected<Found, ExitCode> find_repeatable(const Subject& subject, FailingRun& run) {
  auto scenario = subject.read(run.invocation.scenario);
  if (!scenario) return std::unexpected(fail_with(kDamaged, scenario.error()));
  run.invocation.arguments = scenario->arguments;
  const auto choices = read_choices(run.invocation.choices);
  if (!choices) return std::unexpected(fail_with(kDamaged, choices.error()));
  if (*choices == nullptr) follow_saved_failure(stdout, *scenario, run.isolation, run.invocation);
  run.invocation.origin = scenario->origin;
  scenario->runs = isolate(scenario->runs, run.jobs + 1, run.isolation);
  if (scenario->origin.failure == RunOrigin::Failure::Lost) return std::unexpected(kUnknown);
  end_work_on_signals();
  Found found{std::move(*scenario), {run.seed, *choices, std::nullopt}};
  if (found.scenario.origin.failure == RunOrigin::Failure::Unchanged) return found;
  RunSettings settings = settings_for(run.invocation, run.seed, choices->get());
  settings.is_trial = true;
  const RunnerSource limited = with_run_limit(found.scenario.runs, std::nullopt);
  const RunResult result = with_determinism_check(limited, [](std::uint64_t) { return true; })()(settings);
  if (!is_nondeterministic(result) && !result.was_interrupted) return found;
  fmt::print("{}", verdict_text(run.invocation, result));
  return std::unexpected(is_interrupted() ? interrupted_code() : kViolation);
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
