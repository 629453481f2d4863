#include "sim/cli/further_failures.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "sim/oracle/property_counts.h"

namespace pawl::sim {
namespace {

RunResult with_only(RunResult result, Violation violation) {
  result.set_violations({std::move(violation)});
  result.unknown.clear();
  result.floors.clear();
  return result;
}

/// `make` gets the first run, and `runner` the others.
Runner with_first_run(Runner make, const Runner& runner) {
  return
      [make = std::move(make), runner, is_first = std::make_shared<bool>(true)](const RunSettings& settings) {
        return std::exchange(*is_first, false) ? make(settings) : runner(settings);
      };
}

}  // namespace

std::vector<SeedFailure> failures_of(const RunResult& result, const std::string& oracles_off) {
  std::vector<SeedFailure> failures;
  std::string off = oracles_off;
  for (const Violation& violation : result.violations()) {
    failures.push_back({with_only(result, violation), off});
    if (!off.empty()) off += ',';
    off += property_oracle(violation.property);
  }
  return failures;
}

RunResult result_of_seed(RunResult result) {
  std::vector<Violation> violations = result.violations();
  const auto failure = std::ranges::find(violations, false, &Violation::is_known);
  if (failure != violations.end()) return with_only(std::move(result), std::move(*failure));
  result.set_violations({});
  return result;
}

Runner SharedRun::keeping(const Runner& runner) {
  const auto make = [this, runner](const RunSettings& asked) {
    RunSettings settings = asked;
    settings.trace = [&](const std::string& line) {
      lines_.push_back(line);
      if (asked.trace) asked.trace(line);
    };
    settings.progress = [&](const RunProgress& progress) {
      steps_.push_back({progress, lines_.size()});
      if (asked.progress) asked.progress(progress);
    };
    result_ = runner(settings);
    if (asked.record != nullptr) choices_ = *asked.record;
    if (asked.story != nullptr) story_ = *asked.story;
    return result_.violation ? with_only(result_, result_.violations().back()) : result_;
  };
  return with_first_run(make, runner);
}

Runner SharedRun::up_to(std::size_t violation, const Runner& runner) const {
  const std::vector<Violation> violations = result_.violations();
  // The kept run may have been interrupted.
  if (violation >= violations.size()) return runner;
  const auto make = [this, last = violations[violation]](const RunSettings& settings) {
    std::size_t line = 0;
    const auto tell_lines = [&](std::size_t count) {
      for (; line < count && settings.trace; ++line) settings.trace(lines_[line]);
    };
    std::uint64_t events = 0;
    for (const Step& step : steps_) {
      tell_lines(step.line_count);
      if (step.progress.stage == RunProgress::Stage::Event && ++events > last.step) break;
      if (settings.progress) settings.progress(step.progress);
    }
    if (events <= last.step) tell_lines(lines_.size());
    if (settings.record != nullptr) *settings.record = choices_;
    if (settings.story != nullptr) *settings.story = story_;
    return with_only(result_, last);
  };
  return with_first_run(make, runner);
}

}  // namespace pawl::sim
