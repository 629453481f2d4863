#include "sim/run/determinism.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/run/system_calls.h"

namespace pawl::sim {
namespace {

struct LoggedRun {
  RunResult result;
  EventLog events;
};

LoggedRun run_logged(const Runner& runner, RunSettings settings) {
  LoggedRun run;
  settings.progress = [&run, outer = settings.progress](const RunProgress& progress) {
    if (progress.stage == RunProgress::Stage::Event) run.events.push_back(progress);
    if (outer) outer(progress);
  };
  run.result = runner(settings);
  return run;
}

RunSettings without_outputs(RunSettings settings) {
  settings.trace = nullptr;
  settings.progress = nullptr;
  settings.record = nullptr;
  settings.story = nullptr;
  settings.checkpoints = {};
  settings.keep_history = false;
  settings.lists_sites = false;
  settings.is_trial = true;
  return settings;
}

bool have_same_verdict(const RunResult& a, const RunResult& b) {
  if (a.is_provisional && !b.violation) return false;
  // The checker's deadline may pass in only one of the runs.
  if (!a.unknown.empty() || !b.unknown.empty()) return true;
  if (a.violation && b.violation) return a.violation->oracle == b.violation->oracle;
  return !a.violation && !b.violation;
}

std::string event_text(const RunProgress& event, const RunResult& result) {
  return fmt::format("{}{} at {} us", name_of(event.kind),
                     event.node == 0 ? "" : " on " + host_name(result.host_names, HostId{event.node}),
                     event.at.ns / 1000);
}

std::string outcome_text(const RunResult& result) {
  if (!result.violation) return "no violation";
  return fmt::format("{}: {}", result.violation->oracle, message_of(*result.violation));
}

std::optional<Violation> first_difference(const LoggedRun& a, const LoggedRun& b) {
  if (b.result.was_interrupted) return std::nullopt;
  if (a.events == b.events && a.result.hash == b.result.hash && have_same_verdict(a.result, b.result))
    return std::nullopt;
  const auto [in_a, in_b] = std::ranges::mismatch(a.events, b.events);
  auto step = static_cast<std::size_t>(in_a - a.events.begin());
  std::string what = "the runs already differ when the nodes start";
  if (in_a != a.events.end() && in_b != b.events.end() && in_a->hash == in_b->hash) {
    ++step;
    what = fmt::format("first differing event: {} is {} in one run and {} in the other", step,
                       event_text(*in_a, a.result), event_text(*in_b, b.result));
  } else if (step != 0) {
    what = fmt::format("first differing event: {} ({}) has a different result", step,
                       event_text(a.events[step - 1], a.result));
  }
  if (a.result.violation || b.result.violation)
    what += fmt::format("; first run: {}; second run: {}", outcome_text(a.result), outcome_text(b.result));
  const RunProgress event = step == 0 ? RunProgress{} : a.events[step - 1];
  return Violation{
      .oracle = std::string(kDeterminismRule.name),
      .detail = fmt::format("the system is not deterministic; {}; look for static variables, real clocks, "
                            "random numbers, pointer order, cache files and uninitialized memory",
                            what),
      .step = step,
      .at = event.at,
      .node = HostId{event.node},
      .rule = std::string(kDeterminismRule.text),
      .about = "the runs differ"};
}

std::vector<std::string> system_calls_until(std::uint64_t event, const Runner& runner, RunSettings settings) {
  std::vector<std::string> calls;
  settings.stop_before_event = event + 1;
  settings.trace = [&](const std::string& line) {
    if (line.contains(kSystemCallLine)) calls.push_back(line.substr(line.find_first_not_of(' ')));
  };
  runner(settings);
  return calls;
}

/// Empty if two more runs do not differ up to this event.
std::string first_differing_call(std::uint64_t event, const Runner& runner, const RunSettings& settings) {
  const std::vector<std::string> a = system_calls_until(event, runner, settings);
  const std::vector<std::string> b = system_calls_until(event, runner, settings);
  const auto [in_a, in_b] = std::ranges::mismatch(a, b);
  if (in_a == a.end() || in_b == b.end()) return {};
  std::string text =
      fmt::format("; first differing system call: `{}` in one run and `{}` in the other", *in_a, *in_b);
  const auto opened = std::find_if(std::make_reverse_iterator(in_a), a.rend(), [](const std::string& line) {
    return line.contains("call: open") && line.contains(" of /") && !line.contains(" of /data/");
  });
  if (opened != a.rend())
    text += fmt::format("; a likely cause is the real file that was opened last: `{}`", *opened);
  return text;
}

void blame_determinism(RunResult& first, Violation difference, const Runner& runner,
                       const RunSettings& settings) {
  if (first.figure(kSystemCallsFigure) > 0)
    difference.detail += first_differing_call(difference.step, runner, without_outputs(settings));
  first.set_violations({std::move(difference)});
  first.is_provisional = false;
  first.unknown.clear();
  first.floors.clear();
  first.counts.clear();
}

/// A repeat ends at the last violation, although the first run has gone on.
LoggedRun part_that_is_repeated(LoggedRun first, const LoggedRun& second) {
  const std::vector<Violation> own = first.result.violations();
  const std::vector<Violation> again = second.result.violations();
  if (!std::ranges::equal(own, again, {}, &Violation::step, &Violation::step)) return first;
  first.events.resize(std::min(first.events.size(), second.events.size()));
  first.result.hash = second.result.hash;
  return first;
}

}  // namespace

RunnerSource with_determinism_check(RunnerSource source, std::function<bool(std::uint64_t seed)> is_sampled,
                                    RepeatLater repeats_later) {
  return [source = std::move(source), is_sampled = std::move(is_sampled),
          repeats_later = std::move(repeats_later)]() -> Runner {
    return [is_sampled, repeats_later, runner = source()](const RunSettings& settings) {
      Findings oracles;
      oracles.switch_off(settings.oracles_off);
      if (!oracles.is_enabled(kDeterminismRule.name)) return runner(settings);
      RunSettings own = settings;
      own.is_failure_repeated = repeats_later != nullptr;
      LoggedRun first = run_logged(runner, own);
      RunResult& result = first.result;
      if (result.was_interrupted) return std::move(result);
      if (!result.violation) {
        if (!is_sampled(settings.seed)) return std::move(result);
        if (auto difference = first_difference(first, run_logged(runner, without_outputs(settings))))
          blame_determinism(result, *std::move(difference), runner, settings);
        return std::move(result);
      }
      const auto is_put_off = [&] { return repeats_later && repeats_later(result, first.events); };
      // Only a system inside the worker can leave static variables to its next run there.
      const bool is_external = result.figure(kSystemCallsFigure) > 0;
      if (is_external && is_put_off()) return std::move(result);
      repeat_failure(result, first.events, runner, settings, {});
      if (!is_external && result.violation && !is_nondeterministic(result)) is_put_off();
      return std::move(result);
    };
  };
}

void repeat_failure(RunResult& first, const EventLog& events, const Runner& runner, RunSettings settings,
                    const RepeatUse& use) {
  struct Differs {
    Violation difference;
    LoggedRun second;
  };
  settings.lessons = first.lessons;
  const bool went_on = settings.passed_violations_max > 0 && first.violations().back().hides_others;
  if (went_on) settings.passed_violations_max = static_cast<std::uint32_t>(first.later_violations.size());
  bool has_repeated = false;
  const Runner comparing = [&](const RunSettings& again) {
    if (std::exchange(has_repeated, true)) return runner(again);
    LoggedRun second = run_logged(runner, again);
    LoggedRun expected{first, events};
    if (went_on) expected = part_that_is_repeated(std::move(expected), second);
    if (auto difference = first_difference(expected, second))
      throw Differs{*std::move(difference), std::move(second)};
    if (std::exchange(first.is_provisional, false) && second.result.violation)
      first.set_violations(second.result.violations());
    return std::move(second.result);
  };
  try {
    if (use) use(comparing, settings);
    if (!has_repeated) comparing(without_outputs(settings));
  } catch (Differs& differs) {
    if (!first.is_provisional)
      return blame_determinism(first, std::move(differs.difference), runner, settings);
    // Only the second run counts, so that is the one which must repeat.
    first = std::move(differs.second.result);
    if (first.violation) repeat_failure(first, differs.second.events, runner, std::move(settings), use);
  }
}

bool is_nondeterministic(const RunResult& result) {
  return result.violation && result.violation->oracle == kDeterminismRule.name;
}

}  // namespace pawl::sim
