#include "sim/cli/saved_failure.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <fstream>
#include <optional>
#include <set>
#include <sstream>

#include "core/unicode/decoder.h"
#include "sim/base/strings.h"
#include "sim/cli/interrupt.h"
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

  bool matches(const Violation& violation) const {
    return violation.oracle == oracle && (!about || *about == single_line(failure_of(violation).about));
  }
};

std::optional<SavedFailure> read_saved_failure(const std::string& path) {
  std::error_code error;
  if (!std::filesystem::is_regular_file(path, error)) return std::nullopt;
  std::ostringstream text;
  text << std::ifstream(path).rdbuf();
  std::istringstream lines(unicode::decode_lines(text.str()));
  std::string line;
  if (!std::getline(lines, line) || !line.starts_with(kSavedFailureMark)) return std::nullopt;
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

}  // namespace

std::string saved_failure_header(const Minimized& minimized) {
  const Smallest& smallest = minimized.smallest;
  return fmt::format(
      "{}{}`:\n# {}\n{}{}\n{}", kSavedFailureMark, smallest.failure.oracle,
      single_line(message_of(smallest.result.violation.value())), kKindMark,
      single_line(smallest.failure.about),
      minimized.faults.empty() ? "" : fmt::format("{}{}\n", kFaultsMark, fmt::join(minimized.faults, ", ")));
}

std::string follow_saved_failure(std::FILE* out, ScenarioFile& scenario, const Isolation& isolation,
                                 const std::string& oracles_off) {
  const std::optional<SavedFailure> saved = read_saved_failure(scenario.path);
  if (!saved) return {};
  Trials trials({.source = with_run_limit(isolate(scenario.runs, 1, isolation), std::nullopt),
                 .oracles_off = oracles_off,
                 .spent = [] { return is_interrupted() ? 1.0 : 0.0; }});
  const FaultyRun own = run_and_list_faults(trials, {1, nullptr, std::nullopt});
  if (own.result.violation || own.result.is_unsupported || is_interrupted()) return {};

  std::optional<Trial> found;
  {
    SearchProgress progress;
    found = search_around(
        trials, scenario.choices.value_or(ChoiceList{}),
        [&](const Violation& violation) { return saved->matches(violation); },
        [&](std::size_t done, std::size_t count) {
          progress.set_words("searching around the saved failure");
          progress.show(static_cast<double>(done) / static_cast<double>(count));
        });
  }
  if (is_interrupted()) return {};
  std::set<std::string> missing = saved->faults;
  std::erase_if(missing, [&](const std::string& name) { return own.faults.contains(name); });
  std::string note = fmt::format("{} was saved for a violation of `{}`, and no longer reproduces it. ",
                                 scenario.path, saved->oracle);
  if (found) {
    note += "A run close to it does, and takes its place. `minimize --save` saves that run.";
    replace_own_run(scenario, [trial = *found](const Runner& runner, RunSettings settings) {
      const std::uint64_t seed = std::exchange(settings.seed, trial.seed);
      settings.choices = trial.choices.get();
      RunResult result = runner(settings);
      result.seed = seed;
      return result;
    });
  } else {
    note += fmt::format("Neither do {} runs close to it.", trials.run_count() - 1);
  }
  if (!found && !missing.empty()) {
    const std::string doubt = fmt::format(
        "the saved faults no longer strike ({}), so this run cannot show that the bug is fixed; run the "
        "original scenario, and save its failure again if it has one",
        fmt::join(missing, ", "));
    replace_own_run(scenario, [doubt](const Runner& runner, const RunSettings& settings) {
      RunResult result = runner(settings);
      if (!result.violation && result.unknown.empty()) result.unknown = doubt;
      return result;
    });
  }
  fmt::print(out, "note: {}\n", note);
  return note;
}

}  // namespace pawl::sim
