#include "sim/programs/cli/inspection_verbs.h"

#include <algorithm>
#include <memory>

#include "sim/cli/complain.h"
#include "sim/cli/files.h"
#include "sim/cli/options.h"
#include "sim/cli/saved_failure.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/programs/inspection/command_inspector.h"
#include "sim/programs/inspection/gdb_inspector.h"

namespace pawl::sim::external {
namespace {

constexpr const char* kExecVerb = "exec";
constexpr const char* kGdbVerb = "gdb";

struct InspectionOptions {
  Invocation invocation;
  std::uint64_t seed = 1;
  Inspector::Request request;
};

using InspectorMaker = std::function<std::unique_ptr<Inspector>(const Inspector::Request&)>;

ExitCode inspect_scenario(const Subject& subject, InspectionOptions& options, const InspectorMaker& make) {
  auto scenario = subject.read(options.invocation.scenario);
  if (!scenario) return fail_with(kDamaged, scenario.error());
  if (!scenario->has_core_files)
    return fail_with(kUsage, "this scenario has no real programs; debug it with `replay --in-process`");
  options.invocation.arguments = scenario->arguments;
  const auto choices = read_choices(options.invocation.choices);
  if (!choices) return fail_with(kDamaged, choices.error());
  if (*choices == nullptr)
    follow_saved_failure(stderr, *scenario, options.request.isolation, options.invocation);
  const RunSettings settings = settings_for(options.invocation, options.seed, choices->get());
  try {
    return make(options.request)->inspect(scenario->runs, settings);
  } catch (const CannotSimulate& error) {
    return fail_with(kDamaged, error.what());
  }
}

Verb inspection_verb(const Subject& subject, const std::string& program, const char* name, const char* about,
                     const InspectorMaker& make) {
  const auto given = std::make_shared<InspectionOptions>();
  given->invocation.program = program;
  std::vector<Option> options{
      scenario_option(given->invocation.scenario),
      {.name = "host",
       .about = "the host, by its name in the trace",
       .place = &given->request.host,
       .need = Option::Need::MustBeThere},
      moment_option(given->request.moment, "the moment, which is the violation by default"),
      seed_option(given->seed, "seed of the run (default 1)"),
      {.name = "--choices",
       .about = "take the choices from this file, as `replay` does",
       .place = &given->invocation.choices},
      oracles_off_option(given->invocation.oracles_off, subject),
  };
  add_isolation(options, given->request.isolation);
  std::erase_if(options, [](const Option& option) { return option.name == "--in-process"; });
  return {name, about, std::move(options),
          [&subject, given, make] { return inspect_scenario(subject, *given, make); }};
}

}  // namespace

int take_inspection_words(int argc, char** argv, std::vector<std::string>& words) {
  if (argc < 2 || (argv[1] != std::string_view(kExecVerb) && argv[1] != std::string_view(kGdbVerb)))
    return argc;
  char** const dashes = std::find(argv, argv + argc, std::string_view("--"));
  if (dashes != argv + argc) words.assign(dashes + 1, argv + argc);
  return static_cast<int>(dashes - argv);
}

std::vector<Verb> inspection_verbs(const Subject& subject, const std::string& program,
                                   const std::vector<std::string>& words,
                                   const std::function<std::filesystem::path()>& scratch) {
  const auto process = std::make_shared<std::string>();
  std::vector<Verb> verbs{
      inspection_verb(
          subject, program, kExecVerb,
          "replay a run to a moment, and run the command after `--`, or a shell, on one of its hosts",
          [&words](const auto& request) { return make_command_inspector(request, words); }),
      inspection_verb(subject, program, kGdbVerb,
                      "replay a run to a moment, and attach gdb to a program; gdb gets the words after `--`",
                      [&words, process, scratch](const auto& request) {
                        return make_gdb_inspector(request, {*process, words, scratch()});
                      })};
  verbs.back().options.push_back(
      {.name = "--process",
       .about = "the ID of a process, or the name of a program, which may also start later (default: the "
                "busiest program that is not a shell)",
       .place = process.get()});
  return verbs;
}

}  // namespace pawl::sim::external
