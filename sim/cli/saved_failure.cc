#include "sim/cli/saved_failure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "core/unicode/decoder.h"
#include "sim/base/strings.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/named_failure.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/search_progress.h"
#include "sim/search/saved_faults.h"

namespace pawl::sim {
namespace {

/// Files of earlier releases have it too, so it must not change.
constexpr std::string_view kSavedFailureMark =
    "# The choices at the end reproduce exactly one run, which violated `";
constexpr std::string_view kKindMark = "# Kind of failure: ";
constexpr std::string_view kFaultsMark = "# Faults of the run: ";

struct SavedFailure {
  std::string oracle;
  /// As in Failure. Files of earlier releases have neither this nor the faults.
  std::optional<std::string> about{};
  std::set<std::string> faults{};

  /// A kind that names no cause stands for any cause.
  bool matches(const Violation& violation) const {
    const std::string kind = single_line(failure_of(violation).about);
    return violation.oracle == oracle && (!about || kind == *about || kind.starts_with(*about + " after "));
  }
};

std::optional<SavedFailure> read_saved_failure(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return std::nullopt;
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  std::istringstream lines(unicode::decode_lines(text.str()));
  std::string line;
  // People add their own comments above the mark.
  while (!line.starts_with(kSavedFailureMark))
    if (!std::getline(lines, line) || !(line.empty() || line.starts_with('#'))) return std::nullopt;
  line.erase(0, kSavedFailureMark.size());
  SavedFailure saved{single_line(line.substr(0, line.find('`')))};
  while (std::getline(lines, line) && line.starts_with('#')) {
    if (line.starts_with(kKindMark)) saved.about = line.substr(kKindMark.size());
    std::istringstream names(line.starts_with(kFaultsMark) ? line.substr(kFaultsMark.size()) : "");
    for (std::string name; std::getline(names >> std::ws, name, ',');) saved.faults.insert(name);
  }
  return saved;
}

/// Only the scenario's own run changes: settings with choices of their own are left as they are.
template <class Run>
void replace_own_run(ScenarioFile& scenario, Run run) {
  scenario.runs = [source = std::move(scenario.runs), run]() -> Runner {
    return [runner = source(), run](const RunSettings& settings) {
      return settings.choices == nullptr ? run(runner, settings) : runner(settings);
    };
  };
}

void make_own_run(ScenarioFile& scenario, const Trial& trial) {
  scenario.origin.has_own_choices = true;
  replace_own_run(scenario, [trial](const Runner& runner, RunSettings settings) {
    const std::uint64_t seed = std::exchange(settings.seed, trial.seed);
    settings.choices = trial.choices.get();
    RunResult result = runner(settings);
    result.seed = seed;
    return result;
  });
}

void make_unknown_unless_violated(ScenarioFile& scenario, const std::string& doubt) {
  replace_own_run(scenario, [doubt](const Runner& runner, const RunSettings& settings) {
    RunResult result = runner(settings);
    if (!result.violation && result.unknown.empty()) result.unknown = doubt;
    return result;
  });
}

/// Keeps the scenario's own run from passing after an interrupt. Returns an empty note.
std::string give_up_search(ScenarioFile& scenario) {
  if (is_interrupted()) make_unknown_unless_violated(scenario, "the search for the failure was interrupted");
  return {};
}

Trials trials_of_scenario(const ScenarioFile& scenario, const Isolation& isolation,
                          const Invocation& invocation) {
  return Trials({.source = with_run_limit(isolate(scenario.runs, 1, isolation), std::nullopt),
                 .oracles_off = invocation.oracles_off,
                 .is_stopped = is_interrupted});
}

std::optional<Trial> search_with_progress(Trials& trials, const ChoiceList& choices,
                                          const std::function<bool(const Violation&)>& is_sought) {
  SearchProgress progress;
  return search_around(trials, choices, is_sought, [&](std::size_t done, std::size_t count) {
    progress.set_words("searching the runs close to the failure");
    progress.show(static_cast<double>(done) / static_cast<double>(count), done);
  });
}

std::string changes_sentence(const FailureRecord& record, const RunInputs& now) {
  constexpr std::size_t kNamedMax = 5;
  if (record.expected.value().inputs == digest_of_inputs(now))
    return "No recorded file has changed, so a library, another file or a flag must differ.";
  if (record.inputs.empty())
    return "The scenario, one of its programs, the simulator or the CPU has changed.";
  std::set<std::string> changed;
  for (const auto& [name, digest] : now)
    if (!record.inputs.contains(name) || record.inputs.at(name) != digest) changed.insert(name);
  for (const auto& [name, digest] : record.inputs)
    if (!now.contains(name)) changed.insert(single_line(name));
  std::vector<std::string> names(changed.begin(), changed.end());
  if (names.size() > kNamedMax) {
    names.resize(kNamedMax);
    names.push_back(fmt::format("and {} more", changed.size() - kNamedMax));
  }
  return fmt::format("Changed since then: {}.", fmt::join(names, ", "));
}

std::string follow_named_failure(std::FILE* out, ScenarioFile& scenario, const Isolation& isolation,
                                 const Invocation& invocation) {
  const FailureRecord& record = named_failure().record;
  const ExpectedFailure& expected = record.expected.value();
  const auto is_sought = [&](const Violation& violation) { return expected.matches(violation); };
  Trials trials = trials_of_scenario(scenario, isolation, invocation);
  Recording recording;
  const RunResult own = trials.record({record.seed, nullptr, std::nullopt}, recording);
  if (own.is_unsupported || own.was_interrupted || is_interrupted()) return give_up_search(scenario);
  const RunInputs inputs = scenario.origin.inputs();
  if (own.violation && is_sought(*own.violation)) {
    const bool is_unchanged = digest_text(own.hash) == record.hash && inputs == record.inputs;
    scenario.origin.failure = is_unchanged ? RunOrigin::Failure::Unchanged : RunOrigin::Failure::Found;
    return {};
  }

  const std::string change = fmt::format("this run no longer has its violation of `{}`. {}", expected.oracle,
                                         changes_sentence(record, inputs));
  fmt::print(out, "note: {}\n", change);
  std::fflush(out);
  const std::optional<Trial> found =
      search_with_progress(trials, record.choices.value_or(sparse_list(recording)), is_sought);
  if (is_interrupted()) return give_up_search(scenario);
  scenario.origin.failure = found ? RunOrigin::Failure::Found : RunOrigin::Failure::Lost;
  std::string outcome = "A run close to it does, and takes its place.";
  if (found) {
    make_own_run(scenario, *found);
  } else {
    Invocation campaign = invocation;
    if (const auto site = std::ranges::find(record.options, "--at-site"); site != record.options.end()) {
      campaign.at_site = *(site + 1);
      const std::string option = " --at-site " + shell_word(campaign.at_site);
      if (const std::size_t at = campaign.arguments.find(option); at != std::string::npos)
        campaign.arguments.erase(at, option.size());
    }
    outcome = fmt::format("Neither do {} runs close to it. To show that the bug is fixed, run `{}`.",
                          trials.run_count() - 1, campaign_command(campaign));
    make_unknown_unless_violated(scenario,
                                 "the failure is gone, but one run cannot show that the bug is fixed");
  }
  fmt::print(out, "note: {}\n", outcome);
  return fmt::format("{} {}", change, outcome);
}

}  // namespace

std::string saved_failure_header(const Minimized& minimized) {
  const Smallest& smallest = minimized.smallest;
  return fmt::format(
      "{}{}`:\n# {}\n{}{}\n{}", kSavedFailureMark, smallest.failure.oracle,
      single_line(message_of(smallest.result.violation.value())), kKindMark,
      single_line(smallest.failure.about),
      minimized.faults.empty() ? "" : fmt::format("{}{}\n", kFaultsMark, fmt::join(minimized.faults, ", ")));
}

void take_recorded_choices(ScenarioFile& scenario) {
  const auto& [record, directory] = named_failure();
  if (directory.empty()) return;
  scenario.origin.evidence = directory;
  if (record.choices) make_own_run(scenario, trial_of(*record.choices, record.seed));
}

std::string follow_saved_failure(std::FILE* out, ScenarioFile& scenario, const Isolation& isolation,
                                 const Invocation& invocation) {
  take_recorded_choices(scenario);
  if (named_failure().record.expected) return follow_named_failure(out, scenario, isolation, invocation);
  const std::optional<SavedFailure> saved = read_saved_failure(scenario.path);
  if (!saved) return {};
  Trials trials = trials_of_scenario(scenario, isolation, invocation);
  const FaultyRun own = run_and_list_faults(trials, {1, nullptr, std::nullopt});
  if (own.result.violation || own.result.is_unsupported || is_interrupted()) return give_up_search(scenario);

  const std::optional<Trial> found =
      search_with_progress(trials, scenario.choices.value_or(ChoiceList{}),
                           [&](const Violation& violation) { return saved->matches(violation); });
  if (is_interrupted()) return give_up_search(scenario);
  std::set<std::string> missing = saved->faults;
  std::erase_if(missing, [&](const std::string& name) { return own.faults.contains(name); });
  std::string note = fmt::format("{} was saved for a violation of `{}`, and no longer reproduces it. ",
                                 scenario.path, saved->oracle);
  if (found) {
    note += "A run close to it does, and takes its place. `minimize --save` saves that run.";
    make_own_run(scenario, *found);
  } else {
    note += fmt::format("Neither do {} runs close to it.", trials.run_count() - 1);
  }
  if (!found && !missing.empty())
    make_unknown_unless_violated(
        scenario,
        fmt::format("the saved faults no longer strike ({}), so this run cannot show that the bug is "
                    "fixed; run the original scenario, and save its failure again if it has one",
                    fmt::join(missing, ", ")));
  fmt::print(out, "note: {}\n", note);
  return note;
}

}  // namespace pawl::sim
