#include "sim/cli/verbs.h"

#include <fmt/format.h>

#include <cstdio>
#include <filesystem>
#include <memory>

#include "sim/cli/failing_run.h"
#include "sim/cli/files.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/minimal.h"
#include "sim/cli/named_failure.h"
#include "sim/cli/search_progress.h"
#include "sim/cli/verdict.h"
#include "sim/search/cause_text.h"

namespace pawl::sim {
namespace {

/// The choices that an earlier `minimize` has left for the failure that the command line names.
std::optional<ChoiceList> earlier_minimal(const RunOrigin& origin) {
  const auto& [named, directory] = named_failure();
  const std::string minimal = directory + kMinimalSuffix;
  if (origin.failure != RunOrigin::Failure::Unchanged || !has_failure_record(minimal)) return std::nullopt;
  auto record = read_failure_record(minimal);
  const bool is_of_same_failure = record && record->expected && named.expected &&
                                  record->expected->text() == named.expected->text() &&
                                  record->options == named.options;
  if (!is_of_same_failure) return std::nullopt;
  fmt::print("taking the minimised run of {}\n", minimal);
  return std::move(record->choices);
}

/// Among the many faults of a whole run of real programs, a few dozen samples would single out none.
bool should_minimize(const Found& found) {
  const ScenarioFile& scenario = found.scenario;
  return scenario.has_sites && found.start.choices == nullptr && !scenario.choices &&
         !scenario.origin.evidence.ends_with(kMinimalSuffix);
}

ExitCode cause(const Subject& subject, FailingRun& asked) {
  const auto found = find_repeatable(subject, asked);
  if (!found) return found.error();
  CauseSettings settings;
  settings.start = found->start;
  const bool minimizes = should_minimize(*found);
  if (minimizes) {
    std::optional<ChoiceList> choices = earlier_minimal(found->scenario.origin);
    if (!choices) {
      auto minimized = minimize_and_tell(stdout, asked, *found);
      if (!minimized) return kWell;
      choices = std::move(minimized->smallest.choices);
    }
    settings.start = trial_of(*std::move(choices), asked.seed);
  }
  settings.trials = trials_of(asked, found->scenario);
  std::optional<SearchProgress> progress(std::in_place);
  settings.trials.show_share = [&](double share, std::uint64_t runs) { progress->show(share, runs); };
  settings.show = [&](std::uint64_t points) {
    progress->set_words(fmt::format("{} points sampled", points));
  };
  const auto cause = find_cause(settings);
  progress.reset();
  if (!cause) {
    fmt::print("{}\n", cause.error());
    return kWell;
  }
  fmt::print("{}", chart(*cause));
  if (cause->was_cut_short)
    fmt::print("The budget was used up before one step was singled out; raise --runs or --seconds.\n");
  if (!asked.evidence.is_unwanted) {
    const RunSettings run = settings_for(asked.invocation, asked.seed, settings.start.choices.get());
    const EvidencePlace place = minimizes ? EvidencePlace{minimal_folder(asked)}
                                          : place_of(asked.invocation, asked.seed, asked.evidence);
    const std::string folder =
        leave_evidence(stdout, settings.trials.source(), run, asked.invocation, place,
                       {{}, {cause->points, cause->has_jump ? cause->after_jump.event : 0}});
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
