#include "sim/cli/minimal.h"

#include <fmt/format.h>

#include <filesystem>
#include <optional>
#include <string_view>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/files.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/saved_failure.h"
#include "sim/cli/search_progress.h"
#include "sim/cli/verdict.h"
#include "sim/evidence/evidence.h"
#include "sim/evidence/minimal_story.h"

namespace pawl::sim {
namespace {

namespace fs = std::filesystem;

/// A list of so few lines is shown.
constexpr std::uint64_t kShownMax = 60;

void tell(std::FILE* out, const Minimized& minimized) {
  const Smallest& smallest = minimized.smallest;
  fmt::print(out, "{}: {}\n", smallest.failure.oracle, single_line(message_of(*smallest.result.violation)));
  fmt::print(out, "{} choices, {} of them non-default, {} events -> {} choices, {} events ({} runs{})\n",
             minimized.choices_at_first, minimized.size_at_first, minimized.events_at_first, smallest.size(),
             smallest.result.events, minimized.runs,
             minimized.was_cut_short ? "; the budget is used up, raise --runs or --seconds" : "");
  if (smallest.size() <= kShownMax) fmt::print(out, "{}", to_text(smallest.choices));
  fmt::print(out, "{}", story_lines(minimized.story));
}

/// The scenario with these choices, and a word on what they show.
std::string regression_text(const ScenarioFile& scenario, const Minimized& minimized,
                            const std::string& file) {
  const Smallest& smallest = minimized.smallest;
  return saved_failure_header(minimized) + (scenario.text_for_file
                                                ? scenario.text_for_file(smallest.choices, file)
                                                : scenario.text_with(smallest.choices));
}

}  // namespace

std::string minimal_folder(const FailingRun& run) {
  return evidence_folder(run.invocation, run.seed, run.evidence.folder, kMinimalSuffix).string();
}

std::optional<Minimized> minimize_and_tell(std::FILE* out, const FailingRun& run, const Found& found) {
  MinimizeSettings settings;
  settings.trials = trials_of(run, found.scenario);
  settings.start = found.start;
  std::optional<SearchProgress> progress(std::in_place);
  settings.trials.show_share = [&](double share, std::uint64_t runs) { progress->show(share, runs); };
  settings.show = [&](std::string_view doing, const Smallest& smallest) {
    progress->set_words(fmt::format("{} ({} choices so far)", doing, smallest.size()));
  };
  auto minimized = minimize(settings);
  progress.reset();
  if (!minimized) {
    fmt::print(out, "{}\n", minimized.error());
    return std::nullopt;
  }
  tell(out, *minimized);
  std::fflush(out);
  return std::move(*minimized);
}

ExitCode leave_minimal(std::FILE* out, const FailingRun& run, const Found& found, const std::string& save) {
  const std::optional<Minimized> minimized = minimize_and_tell(out, run, found);
  if (!minimized) return kWell;
  if (!save.empty()) {
    if (!write_file(save, regression_text(found.scenario, *minimized, save))) return kCannotWrite;
    fmt::print(out, "  scenario: {}\n", save);
  }
  if (run.evidence.is_unwanted) return kViolation;
  const fs::path folder = minimal_folder(run);
  const fs::path file = folder / (folder.filename().string() + ".textproto");
  const RunSettings smallest = settings_for(run.invocation, run.seed, &minimized->smallest.choices);
  const Invocation invocation = with_evidence(run.invocation, {folder.string()});
  const std::string written = leave_evidence(out, found.scenario.runs(), smallest, invocation,
                                             {folder.string()}, {to_text(minimized->smallest.choices), {}});
  if (written.empty()) return kViolation;
  if (!write_file(file.string(), regression_text(found.scenario, *minimized, file))) return kCannotWrite;
  fmt::print(out, "  replay: {}\n", replay_command(invocation, smallest.seed));
  return kViolation;
}

}  // namespace pawl::sim
