#pragma once
// A failing run that is to be looked into: named by its seed or its choices, for so long, on so many threads.

#include <expected>
#include <optional>
#include <string>
#include <vector>

#include "sim/cli/options.h"
#include "sim/cli/subject.h"
#include "sim/run/report.h"
#include "sim/search/trials.h"

namespace pawl::sim {

struct FailingRun {
  Invocation invocation;
  std::uint64_t seed = 1;
  /// The budget of a search, in CPU seconds for each job, unless there is one in `wall_seconds` or `runs`.
  double seconds = 60;
  std::uint32_t jobs = 1;
  EvidencePlace evidence;
  Isolation isolation{};
  std::optional<double> wall_seconds{};
  std::optional<std::uint64_t> runs{};
};

/// The options that name it.
std::vector<Option> options_of(FailingRun& run, const Subject& subject);

/// The scenario, and the run itself.
struct Found {
  ScenarioFile scenario;
  Trial start;
};
/// Reads the run, completes the invocation, and checks that the run is the same each time, as every search
/// requires. Otherwise it prints the reason, and returns the exit code. From then on, signals end the work.
std::expected<Found, ExitCode> find_repeatable(const Subject& subject, FailingRun& run);

/// Trials of it from now on, until the budget is used up or a signal comes.
TrialSettings trials_of(const FailingRun& run, const ScenarioFile& scenario);

}  // namespace pawl::sim
