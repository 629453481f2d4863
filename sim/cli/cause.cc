#include "sim/cli/verbs.h"

#include <fmt/format.h>

#include <cmath>
#include <cstdio>
#include <filesystem>
#include <memory>

#include "sim/cli/failing_run.h"
#include "sim/cli/files.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/verdict.h"
#include "sim/search/cause_text.h"

namespace pawl::sim {
namespace {

/// As the page draws it.
CauseCurve curve_of(const Cause& cause) {
  CauseCurve curve;
  for (const CausePoint& point : cause.points)
    curve.points.push_back({point.event, point.at, point.failures, point.branches});
  curve.jump_event = cause.has_jump() ? cause.after_jump.event : 0;
  return curve;
}

ExitCode cause(const Subject& subject, FailingRun& asked) {
  const auto found = find(subject, asked);
  if (!found) return kDamaged;
  if (found->scenario.origin.failure == RunOrigin::Failure::Lost) return kUnknown;
  end_work_on_signals();
  if (!is_repeatable(asked, *found)) return is_interrupted() ? interrupted_code() : kViolation;
  CauseSettings settings;
  settings.trials = trials_of(asked, found->scenario);
  settings.start = found->start;
  std::optional<ProgressBar> bar(std::in_place, Extent{100, std::nullopt});
  settings.show = [&](std::uint64_t points, std::uint64_t runs) {
    bar->show(static_cast<std::uint64_t>(100 * settings.trials.spent()),
              fmt::format("{} points, {} runs", points, runs));
  };
  settings.warn = [&](double times) {
    bar->clear();
    const std::chrono::duration<double> budget = seconds_of(asked);
    fmt::print("These runs are too slow to find one step in this time; that needs about --seconds {:.0f}.\n",
               std::ceil(times * budget.count()));
    std::fflush(stdout);
  };
  const auto cause = find_cause(settings);
  bar.reset();
  if (!cause) {
    fmt::print("{}\n", cause.error());
    return kWell;
  }
  fmt::print("{}", chart(*cause));
  if (cause->was_cut_short)
    fmt::print("The time limit was reached before the deciding step was found; raise --seconds.\n");
  if (!asked.evidence.is_unwanted) {
    RunSettings run;
    run.seed = asked.seed;
    run.choices = found->start.choices.get();
    run.oracles_off = asked.invocation.oracles_off;
    const std::string folder =
        leave_evidence(stdout, settings.trials.source(), run, asked.invocation,
                       place_of(asked.invocation, asked.seed, asked.evidence), {{}, curve_of(*cause)});
    if (!folder.empty() &&
        !write_file((std::filesystem::path(folder) / "cause.json").string(), json_text(*cause)))
      return kCannotWrite;
  }
  return is_interrupted() ? interrupted_code() : kViolation;
}

}  // namespace

Verb cause_verb(const Subject& subject, const std::string& program) {
  const auto asked = std::make_shared<FailingRun>();
  asked->invocation.program = program;
  return {"cause", "find the step at which a run's failure became likely", options_of(*asked, subject),
          [&subject, asked] { return cause(subject, *asked); }};
}

}  // namespace pawl::sim
