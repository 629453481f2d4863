#include "sim/search/smallest.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/search/shorten.h"

namespace pawl::sim {

std::uint64_t events_allowed(const Smallest& smallest) {
  constexpr std::uint64_t kSome = 2'000;
  // Such trials never end early: the checker runs last.
  constexpr std::uint64_t kSomeIfCut = 500;
  // Without a read that shows the failure, the final reads may show it, but much later.
  if (lists_needs(smallest.choices)) return smallest.result.events;
  return std::min(smallest.result.events * 2 + (smallest.is_cut ? kSomeIfCut : kSome), smallest.events_max);
}

std::optional<Smallest> record_prefix(Trials& trials, const Trial& trial, const Smallest& smallest,
                                      std::uint64_t events_max) {
  Smallest run;
  RunSettings settings;
  settings.record = &run.recording;
  settings.events_max = events_max;
  run.result = trials.run(trial, settings);
  if (!fails(run.result, smallest.failure)) return std::nullopt;
  run.failure = smallest.failure;
  run.choices = sparse_list(run.recording);
  run.seed = smallest.seed;
  run.hushed = smallest.hushed;
  run.events_max = smallest.events_max;
  run.is_cut = run.result.events == events_max;
  return run;
}

std::optional<Smallest> record_candidate(Trials& trials, const Trial& trial, const Smallest& smallest) {
  // A saved list can end a run early only for the checker. Other failures must occur without a limit.
  const bool can_cut = smallest.failure.about == kRejectedHistory;
  // One more event shows whether a run of exactly the allowed length ends by itself.
  auto run = record_prefix(trials, trial, smallest, can_cut ? events_allowed(smallest) + 1 : kEventsMax);
  if (run && can_cut) {
    const std::uint64_t end = std::min(run->result.violation->step, events_allowed(smallest));
    if (end < run->result.events) {
      if (auto cut = record_prefix(trials, trial, smallest, end)) return cut;
    }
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
