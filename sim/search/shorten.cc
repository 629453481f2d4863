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
  while (!trials.is_over()) {
    ChoiceList shorter = smallest.choices;
    ChoiceList::Stream& plan = shorter.streams[kPlanStream];
    const auto need = std::ranges::find_if(plan, [&](const auto& each) { return each.first.label == label; });
    if (need == plan.end()) return;
    plan.erase(need);
    auto run = record_candidate(trials, trial_of(std::move(shorter)), smallest);
    if (!run || run->result.events > smallest.result.events) return;
    smallest = *std::move(run);
  }
}

}  // namespace

bool has_needs(const Smallest& smallest) {
  return std::ranges::any_of(smallest.recording, [](const auto& stream) {
    return std::ranges::any_of(stream.second, is_need, &Choice::label);
  });
}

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
