#include "sim/cli/expedition.h"

#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <ctime>

#include "sim/cli/complain.h"
#include "sim/cli/interrupt.h"
#include "sim/cli/options.h"

namespace pawl::sim {
namespace {

using explore::End;
using explore::Figures;
using explore::Limits;
using explore::Result;

double seconds_of(std::chrono::nanoseconds time) { return static_cast<double>(time.count()) / 1e9; }

double per_second(std::uint64_t count, std::chrono::nanoseconds time) {
  return static_cast<double>(count) / std::max(seconds_of(time), 1e-9);
}

/// One line on a terminal, written over again and again; nothing elsewhere.
class Line {
 public:
  Line() : is_terminal_(isatty(STDERR_FILENO) == 1) {}
  ~Line() { clear(); }
  Line(const Line&) = delete;
  Line& operator=(const Line&) = delete;

  void show(const Figures& it) {
    if (!is_terminal_ || it.time - shown_ < std::chrono::milliseconds(200)) return;
    shown_ = it.time;
    fmt::print(stderr, "\r\x1b[K{} states, {} queued, depth {}, {:.1f} M steps/s, {} MB, {:.0f} s", it.states,
               it.waiting, it.depth, per_second(it.transitions, it.time) / 1e6, it.bytes_now >> 20U,
               seconds_of(it.time));
    std::fflush(stderr);
  }
  void clear() {
    if (is_terminal_ && shown_.count() != 0) fmt::print(stderr, "\r\x1b[K");
  }

 private:
  bool is_terminal_;
  std::chrono::nanoseconds shown_{};
};

std::string list_text(const Atlas& atlas) {
  std::string text;
  for (const Atlas::Entry& it : atlas.entries) text += fmt::format("{:<12} {}\n", it.name, it.about);
  return text;
}

std::string_view end_text(End end) {
  switch (end) {
    case End::Complete: return "complete: every state within the bounds was visited";
    case End::Violation: return "VIOLATION";
    case End::States: return "not complete: reached the --states limit";
    case End::Time: return "not complete: reached the --seconds limit";
    case End::Memory: return "not complete: reached the --memory limit";
    case End::Interrupted: return "not complete: interrupted";
  }
  return "?";
}

std::uint64_t peak_kilobytes() {
  rusage used{};
  getrusage(RUSAGE_SELF, &used);
  return static_cast<std::uint64_t>(used.ru_maxrss);
}

/// Rates are by the processor's time, so that a busy machine does not change them.
std::string summary_text(std::string_view name, const Expedition& world, const Result& result,
                         std::chrono::nanoseconds processor) {
  const Figures& it = result.figures;
  std::string text = fmt::format("{}: {}\n", name, end_text(result.end));
  text += fmt::format("  {} states, {} transitions, depth {}, {} states queued\n", it.states, it.transitions,
                      it.depth, it.waiting);
  text += fmt::format("  {:.1f} s ({:.1f} s of processor): {:.0f} states/s, {:.0f} transitions/s\n",
                      seconds_of(it.time), seconds_of(processor), per_second(it.states, processor),
                      per_second(it.transitions, processor));
  text += fmt::format("  {}\n", world.tables());
  text += fmt::format("  memory: peak {} MB in tables, {} MB resident; {} bytes per queued state\n",
                      it.bytes_most >> 20U, peak_kilobytes() >> 10U, it.packed_bytes);
  return text;
}

ExitCode explore_world(std::string_view name, const Expedition& world, const ExpeditionOrder& order) {
  Limits limits;
  limits.states = order.states;
  limits.bytes = order.megabytes << 20U;
  if (order.seconds > 0)
    limits.time = std::chrono::nanoseconds(static_cast<std::int64_t>(order.seconds * 1e9));
  const std::clock_t begun = std::clock();
  Line line;
  const Result result = world.search(limits, {.tell = [&](const Figures& it) { line.show(it); },
                                              .is_interrupted = [] { return is_interrupted(); }});
  line.clear();
  const std::chrono::nanoseconds processor{static_cast<std::int64_t>(std::clock() - begun) *
                                           (1'000'000'000 / CLOCKS_PER_SEC)};
  fmt::print("{}", summary_text(name, world, result, processor));
  std::fflush(stdout);
  if (result.end == End::Interrupted) return interrupted_code();
  if (result.end != End::Violation) return kWell;
  fmt::print("VIOLATION after {} steps: {}\n{}", result.way.size(), result.violation, world.way(result.way));
  return world.aftermath ? world.aftermath(result) : kViolation;
}

}  // namespace

std::vector<Option> options_of(ExpeditionOrder& order) {
  return {
      {.name = "worlds",
       .about = "the bounded models to check; see --list (default: all)",
       .place = &order.names},
      {.name = "--list", .about = "list the bounded models", .place = &order.wants_list},
      {.name = "--bound",
       .about = "override a bound, for example crashes=2 (repeatable)",
       .place = &order.changes},
      {.name = "--states",
       .about = "stop after this many states",
       .place = Bounded<std::uint64_t>{&order.states, 1, Limits{}.states}},
      {.name = "--seconds",
       .about = "stop after this many seconds",
       .place = Bounded<double>{&order.seconds, kSecondsMin, kSecondsMax}},
      {.name = "--memory",
       .about = "stop when the state tables reach this many megabytes (default 4096)",
       .place = Bounded<std::uint64_t>{&order.megabytes, 16, std::uint64_t{1} << 20U}},
  };
}

ExitCode explore_worlds(const ExpeditionOrder& order, const Atlas& atlas) {
  if (order.wants_list) {
    fmt::print("{}", list_text(atlas));
    return kWell;
  }
  std::vector<std::string> names = order.names;
  if (names.empty())
    for (const Atlas::Entry& it : atlas.entries) names.emplace_back(it.name);
  end_work_on_signals();
  for (const std::string& name : names) {
    const auto entry = std::ranges::find(atlas.entries, name, &Atlas::Entry::name);
    if (entry == atlas.entries.end())
      return fail_with(kUsage,
                       fmt::format("unknown model '{}'; the models are:\n{}", name, list_text(atlas)));
    const auto world = atlas.open(static_cast<std::size_t>(entry - atlas.entries.begin()), order.changes);
    if (!world) return fail_with(kUsage, world.error());
    if (const ExitCode code = explore_world(name, *world, order); code != kWell) return code;
  }
  return kWell;
}

}  // namespace pawl::sim
