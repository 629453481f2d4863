#include "sim/search/shorten.h"

#include <algorithm>
#include <string_view>
#include <utility>

#include "sim/run/needs.h"
#include "sim/search/reduce.h"

namespace pawl::sim {
namespace {

constexpr const char* kPlanStream = "knobs";

bool is_need(std::string_view label) {
  return label == kNeedsWarmup || label == kNeedsTime || label == kNeedsOperation;
}

/// The same run, with each need as a choice of the list.
ChoiceList with_listed_needs(const Smallest& smallest) {
  ChoiceList list = smallest.choices;
  list.streams[kPlanStream][{kOnlyListedNeeds, 0}] = {1, 0};
  for (const auto& [stream, choices] : smallest.recording)
    for (const Choice& choice : choices)
      if (is_need(choice.label) && choice.value != 0)
        list.streams[stream][{choice.label, choice.number}] = {1, 0};
  return list;
}

/// This comes first, because a fault that moves must still find operations before and after it.
void halve_times(Trials& trials, const char* label, Smallest& smallest) {
  const auto try_without = [&](std::size_t count) {
    ChoiceList shorter = smallest.choices;
    std::size_t removed = 0;
    std::erase_if(shorter.streams[kPlanStream],
                  [&](const auto& each) { return each.first.label == label && removed++ < count; });
    const std::vector<Trial> trial{trial_of(std::move(shorter))};
    if (removed == 0 || !trials.first_failing(trial, smallest.failure, events_allowed(smallest)))
      return false;
    auto run = record_candidate(trials, trial.front(), smallest);
    if (!run || run->result.events > smallest.result.events) return false;
    smallest = *std::move(run);
    return true;
  };
  if (try_without(SIZE_MAX)) return;
  while (try_without(2)) {
  }
  try_without(1);
}

}  // namespace

bool lists_needs(const ChoiceList& choices) {
  const auto plan = choices.streams.find(kPlanStream);
  return plan != choices.streams.end() && plan->second.contains({kOnlyListedNeeds, 0});
}

void shorten(Trials& trials, Smallest& smallest) {
  if (trials.is_over()) return;
  auto run = record_candidate(trials, trial_of(with_listed_needs(smallest)), smallest);
  if (!run) return;
  halve_times(trials, kNeedsWarmup, *run);
  halve_times(trials, kNeedsTime, *run);
  leave_out_label(trials, kNeedsOperation, *run);
  if (run->result.events < smallest.result.events) smallest = *std::move(run);
}

}  // namespace pawl::sim
