#include "sim/cli/verbs.h"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>
#include <utility>

#include "sim/cli/files.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/minimal.h"

namespace pawl::sim {
namespace {

struct AskedToMinimize {
  FailingRun run;
  std::string save;
  std::string test;
};

/// Whoever has to mend the core wants no simulator around it.
ExitCode leave_test_of_core(const Subject& subject, const AskedToMinimize& asked) {
  constexpr double kSecondsMax = 15;
  std::string file = asked.test;
  if (file.empty() && !asked.run.evidence.is_unwanted) file = minimal_folder(asked.run) + "/core.txt";
  if (!subject.blame_core || file.empty()) return kViolation;
  const std::chrono::duration<double> time(
      std::min(asked.run.wall_seconds.value_or(asked.run.seconds), kSecondsMax));
  const auto failure = subject.blame_core(std::chrono::duration_cast<std::chrono::nanoseconds>(time));
  if (!failure) return kViolation;
  if (!write_file(file, failure->test)) return kCannotWrite;
  fmt::print("  model checking also finds a violation in the core: {}\n  test of the core: {}\n",
             failure->about, file);
  return kViolation;
}

ExitCode minimize_run(const Subject& subject, AskedToMinimize& asked) {
  const auto found = find_repeatable(subject, asked.run);
  if (!found) return found.error();
  ExitCode code = leave_minimal(stdout, asked.run, *found, asked.save);
  if (code == kViolation && !is_interrupted()) code = leave_test_of_core(subject, asked);
  return is_interrupted() && code == kViolation ? interrupted_code() : code;
}

}  // namespace

Verb minimize_verb(const Subject& subject, const std::string& program) {
  const auto asked = std::make_shared<AskedToMinimize>();
  asked->run.invocation.program = program;
  std::vector<Option> options = options_of(asked->run, subject);
  options.push_back({.name = "--save",
                     .about = "write a scenario that reproduces the minimised run to this file",
                     .place = &asked->save,
                     .is_output = true});
  if (subject.blame_core)
    options.push_back({.name = "--test",
                       .about = "also model-check the core, and write any violation to this file as a test",
                       .place = &asked->test,
                       .is_output = true});
  return {"minimize",
          "shrink a failing run to the fewest faults, calls and choices that fail in the same way",
          std::move(options), [&subject, asked] { return minimize_run(subject, *asked); }};
}

}  // namespace pawl::sim
