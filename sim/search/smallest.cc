#include "sim/search/smallest.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/search/shorten.h"

namespace pawl::sim {
namespace {

Smallest smallest_of(RunResult result, Recording recording, const Smallest& before,
                     std::uint64_t events_max) {
  Smallest run;
  run.result = std::move(result);
  run.recording = std::move(recording);
  run.failure = before.failure;
  run.choices = sparse_list(run.recording);
  run.seed = before.seed;
  run.hushed = before.hushed;
  run.events_max = before.events_max;
  run.is_cut = run.result.events == events_max;
  return run;
}

}  // namespace

std::uint64_t events_allowed(const Smallest& smallest) {
  constexpr std::uint64_t kSome = 2'000;
  // Such trials never end early: the checker runs last.
  constexpr std::uint64_t kSomeIfCut = 500;
  // Without a read that shows the failure, the final reads may show it, but much later.
  if (lists_needs(smallest.choices)) return smallest.result.events + smallest.result.events / 8;
  return std::min(smallest.result.events * 2 + (smallest.is_cut ? kSomeIfCut : kSome), smallest.events_max);
}

std::optional<Smallest> record_prefix(Trials& trials, const Trial& trial, const Smallest& smallest,
                                      std::uint64_t events_max) {
  Recording recording;
  RunSettings settings;
  settings.record = &recording;
  settings.events_max = events_max;
  RunResult result = trials.run(trial, settings);
  if (!fails(result, smallest.failure)) return std::nullopt;
  return smallest_of(std::move(result), std::move(recording), smallest, events_max);
}

bool is_worth_cutting(const Trials& trials, const RunResult& result) {
  const std::uint64_t saving_min = trials.are_runs_costly() ? result.events / 4 : 0;
  return result.violation.value().step + saving_min < result.events;
}

std::optional<Smallest> record_candidate(Trials& trials, const Trial& trial, const Smallest& smallest) {
  // A saved list can end a run early only for the checker. Other failures must occur without a limit.
  const bool can_cut = smallest.failure.about == kRejectedHistory;
  std::optional<Smallest> run;
  if (auto made = trials.take_recorded(trial); made && (can_cut || made->result.events < made->events_max))
    run = smallest_of(std::move(made->result), std::move(made->recording), smallest, made->events_max);
  // One more event shows whether a run of exactly the allowed length ends by itself.
  if (!run) run = record_prefix(trials, trial, smallest, can_cut ? events_allowed(smallest) + 1 : kEventsMax);
  if (run && can_cut &&
      (run->result.events > events_allowed(smallest) || is_worth_cutting(trials, run->result))) {
    const std::uint64_t end = std::min(run->result.violation->step, events_allowed(smallest));
    if (auto cut = record_prefix(trials, trial, smallest, end)) return cut;
  }
  if (run && run->result.events > smallest.events_max) return std::nullopt;
  return run;
}

bool keep_if_smaller(Trials& trials, const Trial& trial, Smallest& smallest) {
  auto run = record_candidate(trials, trial, smallest);
  if (!run ||
      std::tuple(run->size(), run->result.events) >= std::tuple(smallest.size(), smallest.result.events))
    return false;
  smallest = *std::move(run);
  if (trial.choices != nullptr && trial.choices->rule == ChoiceList::Rule::Partial) {
    smallest.seed = trial.seed;
    smallest.hushed = trial.choices->hushed;
  }
  return true;
}

}  // namespace pawl::sim
