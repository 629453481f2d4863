#include "sim/cli/verbs.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <filesystem>
#include <memory>
#include <optional>
#include <utility>

#include "sim/base/strings.h"
#include "sim/cli/complain.h"
#include "sim/cli/files.h"
#include "sim/cli/moment.h"
#include "sim/cli/options.h"
#include "sim/cli/run_limit.h"
#include "sim/cli/saved_failure.h"
#include "sim/cli/verdict.h"
#include "sim/evidence/stacks.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/run/determinism.h"

namespace pawl::sim {
namespace {

struct AskedToReplay {
  Invocation invocation;
  std::uint64_t seed = 1;
  EvidencePlace evidence;
  std::string choices_out;
  std::string sparse_out;
  std::string history_out;
  std::optional<std::uint64_t> last_step;
  std::string moment;
  std::string core_host;
  bool is_quiet = false;
  bool wants_report = false;
  Isolation isolation;
};

/// Tells how well the run's list fitted; false: so badly that the run says nothing.
bool tell_fit(const AskedToReplay& asked, const RunSettings& settings, const ListFit& fit) {
  if (settings.choices == nullptr) return true;
  const std::uint64_t amiss = fit.unknown + fit.unused;
  if (settings.choices->rule == ChoiceList::Rule::Whole && amiss != 0) {
    complain(
        fmt::format("{}: {} of its choices do not fit this run; use the scenario and program version that "
                    "recorded it, or a `sparse` list, which tolerates changes",
                    asked.invocation.choices, amiss));
    return false;
  }
  if (fit.unused != 0)
    fmt::print("{} of the {} choices were not used by this run\n", fit.unused, settings.choices->size());
  return true;
}

ExitCode judge(const AskedToReplay& asked, const Runner& runner, RunSettings settings,
               const RunResult& result) {
  fmt::print("{}", figures_text(result));
  settings.trace = nullptr;
  const auto place = [&] { return place_of(asked.invocation, asked.seed, asked.evidence); };
  if (asked.wants_report && !result.violation &&
      !leave_report(stdout, runner, settings, asked.invocation, place()))
    return kCannotWrite;
  if (is_good(result)) {
    CountSum counts;
    counts.add(result.counts);
    if (const std::string missing = never_succeeded(counts); !missing.empty()) {
      fmt::print("UNKNOWN   seed {}: {}\n", result.seed, missing);
      return kUnknown;
    }
    fmt::print("run passed\n");
    return kWell;
  }
  if (!result.violation || is_nondeterministic(result)) {
    tell_verdict(stdout, asked.invocation, result);
    if (!result.violation && result.unknown.empty())
      fmt::print("  this run had too little activity to pass; a campaign may have up to {} % of such runs\n",
                 kThinPercentMax);
    return result.violation ? kViolation : kUnknown;
  }
  const RunOrigin& origin = asked.invocation.origin;
  const EvidencePlace own = place();
  tell_verdict(stdout, with_evidence(asked.invocation, own), result);
  if (origin.failure == RunOrigin::Failure::Unchanged && own.folder == origin.evidence)
    tell_evidence(stdout, {}, own);
  else
    leave_evidence(stdout, runner, settings, asked.invocation, own, {});
  return kViolation;
}

/// Ends the run at the moment that the options name, without a verdict.
ExitCode stop_early(AskedToReplay& asked, const ScenarioFile& scenario, RunSettings settings) {
  const Runner runner = with_run_limit(isolate(scenario.runs, 1, asked.isolation), std::nullopt)();
  if (!asked.last_step) {
    const auto step = find_moment(asked.moment, runner, settings);
    if (!step) return fail_with(kUsage, step.error());
    asked.last_step = *step;
  }
  stop_after_step(settings, *asked.last_step);
  if (!asked.core_host.empty()) {
    if (!scenario.has_core_files)
      return fail_with(kUsage,
                       "--core is for external programs; use --in-process and a debugger for this scenario");
    settings.core_host = asked.core_host;
    settings.core_directory = evidence_folder(asked.invocation, asked.seed, asked.evidence.folder,
                                              fmt::format("-step-{}", asked.last_step.value_or(0)))
                                  .string();
    std::error_code error;
    std::filesystem::create_directories(settings.core_directory, error);
    if (error)
      return fail_with(kCannotWrite, fmt::format("{}: {}; choose another directory with --out",
                                                 settings.core_directory, error.message()));
    remove_core_files(settings.core_directory);
  }
  const RunResult result = runner(settings);
  if (result.was_interrupted) return kUnknown;
  fmt::print("{} after step {} ({} ms)\n", result.events == asked.last_step ? "stopped" : "the run ended",
             result.events, result.simulated.ns / milliseconds(1).ns);
  if (result.violation) tell_verdict(stdout, asked.invocation, result);
  const std::string cores = asked.core_host.empty() ? "" : explain_core_files(settings.core_directory);
  fmt::print("{}", cores);
  if (!asked.core_host.empty() && cores.empty())
    return fail_with(kUsage, fmt::format("--core: no process runs on {} at this step; the hosts are: {}",
                                         single_line(asked.core_host), fmt::join(result.host_names, ", ")));
  return result.violation ? kViolation : kUnknown;
}

ExitCode replay(const Subject& subject, AskedToReplay& asked) {
  auto scenario = subject.read(asked.invocation.scenario);
  if (!scenario) return fail_with(kDamaged, scenario.error());
  asked.invocation.arguments = scenario->arguments;
  const auto choices = read_choices(asked.invocation.choices);
  if (!choices) return fail_with(kDamaged, choices.error());
  Recording record;
  RunSettings settings = settings_for(asked.invocation, asked.seed, choices->get());
  settings.keep_history = !asked.history_out.empty();
  if (!asked.is_quiet) settings.trace = [](const std::string& line) { fmt::print("{}\n", line); };
  if (!asked.choices_out.empty() || !asked.sparse_out.empty()) settings.record = &record;
  const bool stops_early = asked.last_step || !asked.moment.empty() || !asked.core_host.empty();
  if (stops_early && (settings.record != nullptr || settings.keep_history || asked.wants_report))
    return fail_with(
        kUsage,
        "--at, --core and --stop-at-step cannot be combined with --save-choices, --save-sparse, --history or "
        "--report");
  if (settings.choices == nullptr) follow_saved_failure(stdout, *scenario, asked.isolation, asked.invocation);
  asked.invocation.origin = scenario->origin;
  if (stops_early) return stop_early(asked, *scenario, settings);
  const RunnerSource source = isolate(scenario->runs, 2, asked.isolation);
  const RunnerSource limited = with_run_limit(source, std::nullopt);
  // A run that has the hash of its evidence has been repeated already.
  const RunResult result =
      (scenario->origin.failure == RunOrigin::Failure::Unchanged
           ? limited
           : with_determinism_check(limited, [](std::uint64_t) { return true; }))()(settings);
  if (result.was_interrupted) {
    tell_verdict(stdout, asked.invocation, result);
    return kUnknown;
  }
  if (!tell_fit(asked, settings, result.fit)) return kDamaged;
  if (!asked.choices_out.empty() && !write_file(asked.choices_out, to_text(whole_list(record))))
    return kCannotWrite;
  if (!asked.sparse_out.empty() && !write_file(asked.sparse_out, to_text(sparse_list(record))))
    return kCannotWrite;
  if (!asked.history_out.empty() && !write_file(asked.history_out, result.edn)) return kCannotWrite;
  return judge(asked, source(), settings, result);
}

}  // namespace

Verb replay_verb(const Subject& subject, const std::string& program) {
  const auto asked = std::make_shared<AskedToReplay>();
  asked->invocation.program = program;
  std::vector<Option> options{
      scenario_option(asked->invocation.scenario),
      seed_option(asked->seed, "seed of the run (default 1)"),
      oracles_off_option(asked->invocation.oracles_off, subject),
  };
  add_evidence(options, asked->evidence);
  options.push_back(report_option(asked->wants_report));
  add_isolation(options, asked->isolation);
  options.insert(
      options.end(),
      {
          {.name = "--choices",
           .about = "take the choices from this file instead of the seed; a `sparse` list may be edited, and "
                    "choices missing from it take their default",
           .place = &asked->invocation.choices},
          {.name = "--save-choices",
           .about = "write every choice to this file",
           .place = &asked->choices_out,
           .is_output = true},
          {.name = "--save-sparse",
           .about = "write the non-default choices to this file",
           .place = &asked->sparse_out,
           .is_output = true},
          {.name = "--history",
           .about = "write the client history to this file as EDN",
           .place = &asked->history_out,
           .is_output = true},
          moment_option(asked->moment, "end the run at this moment, without a verdict"),
          {.name = "--stop-at-step",
           .about = "as --at with a step, but the run may also end before it",
           .place = OptionalCount{&asked->last_step, 1, kEventsMax},
           .excludes = "--at"},
          {.name = "--core",
           .about = "write a core file of each process of this host, at the moment of --at or else at the "
                    "violation",
           .place = &asked->core_host},
          {.name = "--quiet",
           .about = "print only the statistics and the verdict",
           .place = &asked->is_quiet},
      });
  return {"replay", "run one seed and print its trace", std::move(options),
          [&subject, asked] { return replay(subject, *asked); }};
}

}  // namespace pawl::sim
