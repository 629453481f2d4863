#include "sim/evidence/evidence.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>
#include <system_error>

#include "checker/check.h"
#include "checker/history/event_reader.h"
#include "checker/page/page_of.h"
#include "sim/base/secrets.h"
#include "sim/base/strings.h"
#include "sim/base/user_files.h"
#include "sim/evidence/failure_record.h"
#include "sim/evidence/named_values.h"
#include "sim/evidence/plots.h"
#include "sim/evidence/stacks.h"
#include "sim/oracle/builtin.h"
#include "sim/oracle/history_check.h"
#include "sim/oracle/property_counts.h"
#include "sim/run/system_calls.h"

namespace pawl::sim {
namespace {

namespace fs = std::filesystem;

constexpr std::chrono::seconds kExplainingMax{3};

/// Files of one folder; remembers the first that could not be written.
class Folder {
 public:
  explicit Folder(fs::path path) : path_(std::move(path)) {
    std::error_code error;
    fs::create_directories(path_, error);
    if (error) failed_ = fmt::format("{}: {}", path_.string(), error.message());
  }
  fs::path file(std::string_view name) const { return path_ / name; }
  void write(std::string_view name, std::string_view text) {
    // The run may have been made from an edited list of choices in this very folder.
    std::ofstream out(file(name).concat(is_input(file(name)) ? ".new" : ""),
                      std::ios::binary | std::ios::trunc);
    out << text;
    out.close();
    if (out.fail() && failed_.empty()) failed_ = file(name).string() + ": cannot be written";
  }
  const std::string& failed() const { return failed_; }

 private:
  fs::path path_;
  std::string failed_;
};

/// A run made once more, with everything that can be known of it.
struct Witnessed {
  RunResult result;
  std::string trace;
  Recording choices;
  Story story;
  std::vector<SimTime> event_times;
  /// The size of the trace before each event.
  std::vector<std::size_t> event_offsets;
};

Witnessed witness(const Runner& runner, RunSettings settings, const fs::path& folder) {
  Witnessed seen;
  remove_core_files(folder);
  settings.core_directory = fs::absolute(folder);
  settings.trace = [&seen](const std::string& line) { seen.trace += line + '\n'; };
  settings.record = &seen.choices;
  settings.story = &seen.story;
  settings.keep_history = true;
  settings.progress = [&seen](const RunProgress& progress) {
    if (progress.stage != RunProgress::Stage::Event) return;
    seen.event_times.push_back(progress.at);
    seen.event_offsets.push_back(seen.trace.size());
  };
  seen.result = runner(settings);
  if (!seen.result.secrets.empty()) seen.trace = Secrets(seen.result.secrets).mask(seen.trace);
  return seen;
}

struct Judged {
  checker::History history;
  std::expected<checker::Result, checker::Damage> result;
};

checker::CheckOptions options_of(const RunResult& run) {
  return checker_options(run.checker_model, run.checker_init);
}

std::expected<Judged, checker::Damage> judge_again(const RunResult& run) {
  auto history = checker::read_history(checker::ByteSource::memory(run.edn));
  if (!history) return std::unexpected(std::move(history.error()));
  auto result = checker::check(*history, options_of(run));
  if (!result) return std::unexpected(std::move(result.error()));
  return Judged{std::move(*history), std::move(result)};
}

/// Marks the calls of the checker's counterexample. A violation of the history that was found only at the end
/// of the run is shown where these calls end.
void show_counterexample(const Judged& judged, const Witnessed& seen, TimelineInput& timeline) {
  const Counterexample example = counterexample_of(judged.history, *judged.result, seen.story.calls());
  for (const Story::Call& call : example.calls) timeline.calls_in_question.insert({call.process, call.from});
  std::optional<Violation>& violation = timeline.violation;
  if (example.calls.empty() || !violation || violation->oracle != kLinearizableRule.name ||
      violation->node != kNoHost || violation->is_of_answer)
    return;
  violation->at = example.end;
  violation->step = static_cast<std::uint64_t>(std::ranges::upper_bound(seen.event_times, example.end) -
                                               seen.event_times.begin());
}

/// A story keeps only the end of a long run. If the violation lies earlier, the story has to end soon after
/// it.
void keep_story_around(std::uint64_t step, const Runner& runner, RunSettings settings, Witnessed& seen) {
  constexpr std::uint64_t kEventsAfterMax = 5'000;
  constexpr std::uint64_t kEventsAlwaysKept = 20'000;
  if (seen.result.events <= std::max(step + kEventsAfterMax, kEventsAlwaysKept)) return;
  settings.trace = nullptr;
  settings.record = nullptr;
  settings.story = &seen.story;
  settings.stop_before_event = step + kEventsAfterMax;
  settings.is_trial = true;
  runner(settings);
}

/// That of the violation, unless the story has dropped the first request with the value that it names.
std::uint64_t step_to_show(const Witnessed& seen, const Violation& violation, const ValueTrail& trail) {
  if (trail.value.empty() || seen.story.flights().empty()) return violation.step;
  const auto step = static_cast<std::size_t>(
      std::ranges::upper_bound(seen.event_offsets, trail.first_offset) - seen.event_offsets.begin());
  return step > 0 && seen.event_times[step - 1] < seen.story.flights().front().sent ? step : violation.step;
}

/// By node, the lines of the trace that tell its standard error, its starts and its deaths.
std::map<std::string, std::string> node_logs(const std::string& trace) {
  constexpr std::string_view kOutput = " stderr: ";
  std::map<std::string, std::string> logs;
  std::istringstream lines(trace);
  for (std::string time, node, text; lines >> time >> node && std::getline(lines, text);) {
    if (text.starts_with(kOutput))
      logs[node] += fmt::format("{:>12} {}\n", time, std::string_view(text).substr(kOutput.size()));
    else if (node != "svc" && (text.starts_with(" starts (boot ") || text.starts_with(" DIES; ")))
      logs[node] += fmt::format("{:>12} ----{}\n", time, text);
  }
  return logs;
}

std::string guide(const Witnessed& seen, const Invocation& invocation, std::string_view checker_says,
                  const ValueTrail& trail) {
  std::string text = verdict_text(invocation, seen.result);
  if (text.empty())
    text = fmt::format("run passed\n  replay: {}\n", replay_command(invocation, seen.result.seed));
  if (!checker_says.empty())
    text += fmt::format("\nChecker verdict on the client history: {}\n", checker_says);
  if (!trail.value.empty())
    text += fmt::format("\n{} first appears in line {} of trace.txt:\n{}", trail.value, trail.first_line,
                        trail.lines);
  text += "\ntimeline.html  interactive timeline of the run; start here\n";
  if (!checker_says.empty())
    text +=
        "history.html   the client history and the checker's explanation\n"
        "history.edn    the client history as input for pawl-check\n";
  if (!seen.result.performance.is_empty())
    text +=
        "plots.html     latencies, throughput and message counts\n"
        "NODE.log       each node's standard error, with simulated times\n";
  return text +
         "failure.json   what a command needs that names this directory\n"
         "trace.txt      every event, line by line\n"
         "choices.txt    every choice, for replay --choices\n"
         "sparse.txt     the non-default choices, for replay --choices; may be edited\n\n" +
         figures_text(seen.result);
}

/// Lets the checker judge the clients' history once more, and keeps what it says.
void add_judgement(const Witnessed& seen, Folder& folder, TimelineInput& timeline) {
  const RunResult& run = seen.result;
  folder.write("history.edn", run.edn);
  auto judged = judge_again(run);
  if (!judged) {
    timeline.checker_says = "not checked: " + judged.error().what;
    return;
  }
  checker::History shown = judged->history;
  if (run.violation && run.violation->about == kRejectedHistory)
    narrow_to_first_violation(shown, *judged->result, options_of(run));
  show_counterexample(*judged, seen, timeline);
  timeline.checker_says = checker::verdict_text(*judged->result);
  if (!judged->result->reason.empty()) timeline.checker_says += ": " + judged->result->reason;
  const checker::CheckOptions options = options_of(run);
  folder.write("history.html", checker::page_of({.history = shown,
                                                 .result = *judged->result,
                                                 .options = options,
                                                 .title = timeline.title,
                                                 .budget = {checker::Budget::Clock::now() + kExplainingMax,
                                                            options.memory_bytes_max}}));
}

/// False if another run has locked the folder. One that cannot be made fails later, when it is written.
bool lock_evidence_folder(const fs::path& folder) {
  if (create_result_directory(folder)) return true;
  mark_as_result(folder);
  // The descriptor stays open until the process ends.
  const int descriptor = open(folder.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC);
  if (descriptor < 0 || flock(descriptor, LOCK_EX | LOCK_NB) == 0) return true;
  const bool is_taken = errno == EWOULDBLOCK;
  close(descriptor);
  return !is_taken;
}

/// `run` tells apart the runs that want the same folder.
fs::path claim_evidence_folder(const fs::path& wanted, const std::string& run) {
  static std::mutex mutex;
  // Some file systems cannot lock a directory, so this process also keeps a list.
  static std::map<fs::path, std::string> runs_by_folder;
  const std::scoped_lock lock(mutex);
  for (std::uint64_t number = 1;; ++number) {
    fs::path folder = number == 1 ? wanted.string() : fmt::format("{}.{}", wanted.string(), number);
    const auto [claim, is_new] = runs_by_folder.try_emplace(folder);
    if (is_new && lock_evidence_folder(folder)) claim->second = run;
    if (claim->second == run) return folder;
  }
}

}  // namespace

fs::path evidence_folder(const Invocation& invocation, std::uint64_t seed, const fs::path& parent,
                         const std::string& suffix) {
  // Each further failure of a seed is found with one more property disabled.
  std::size_t failure = 1;
  for (std::size_t at = 0; (at = invocation.oracles_off.find(kPropertyOraclePrefix, at)) != std::string::npos;
       ++at)
    ++failure;
  std::string name = fs::path(invocation.origin.evidence).filename();
  if (name.empty())
    name = fmt::format("{}-{}{}{}", fs::path(invocation.scenario).stem().string(), seed,
                       invocation.at_site.empty() ? "" : '-' + invocation.at_site,
                       failure == 1 ? "" : fmt::format("-failure-{}", failure));
  // Another run must not replace the evidence of the failure that it was meant to repeat.
  if (invocation.origin.failure == RunOrigin::Failure::Lost && !invocation.origin.evidence.empty())
    name += "-other";
  if (!name.ends_with(suffix)) name += suffix;
  Invocation run = invocation;
  run.origin.evidence.clear();
  run.expected.clear();
  return claim_evidence_folder((parent / name).lexically_normal(), replay_command(run, seed));
}

std::expected<void, std::string> write_evidence(const Runner& runner, const RunSettings& settings,
                                                const Invocation& asked, const fs::path& path,
                                                const Insight& insight) {
  Invocation invocation = asked;
  invocation.origin.evidence = path;
  const std::string name = fs::path(invocation.scenario).stem().string();
  Folder folder(path);
  if (!folder.failed().empty()) return std::unexpected(folder.failed());
  Witnessed seen = witness(runner, settings, path);
  folder.write("trace.txt", seen.trace);
  folder.write("choices.txt", to_text(whole_list(seen.choices)));
  const ChoiceList sparse = sparse_list(seen.choices);
  folder.write("sparse.txt", to_text(sparse));
  const bool is_listed = settings.choices != nullptr || invocation.origin.has_own_choices;
  folder.write(kFailureRecordName,
               failure_record_text(invocation, seen.result, seen.story, is_listed ? &sparse : nullptr, path));

  TimelineInput timeline{.story = seen.story,
                         .violation = seen.result.violation,
                         .title = fmt::format("{}, seed {}", name, settings.seed),
                         .replay = replay_command(invocation, settings.seed),
                         .calls_in_question = {},
                         .checker_says = {},
                         .insight = insight};
  if (seen.result.figure(kSystemCallsFigure) > 0) {
    timeline.exec_command =
        fmt::format("{} exec {}", shell_word(invocation.program), shell_word(path.string()));
    timeline.gdb_command =
        fmt::format("{} gdb {}", shell_word(invocation.program), shell_word(path.string()));
  }
  if (!seen.result.checker_model.empty()) add_judgement(seen, folder, timeline);
  timeline.has_plots = !seen.result.performance.is_empty();
  if (timeline.has_plots)
    folder.write("plots.html", plots_page(timeline.title, seen.story, seen.result.performance));
  if (!seen.story.vocabulary().client_prefix.empty())
    for (const auto& [node, log] : node_logs(seen.trace)) folder.write(node + ".log", log);
  const ValueTrail trail = timeline.violation ? trail_in(seen.trace, *timeline.violation) : ValueTrail{};
  timeline.named_value = trail.value;
  if (timeline.violation)
    keep_story_around(step_to_show(seen, *timeline.violation, trail), runner, settings, seen);
  folder.write("timeline.html", timeline_page(timeline));
  folder.write("verdict.txt", guide(seen, invocation, timeline.checker_says, trail));
  if (!folder.failed().empty()) return std::unexpected(folder.failed());
  return {};
}

}  // namespace pawl::sim
