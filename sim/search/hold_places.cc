#include "sim/search/hold_places.h"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "sim/choice/hold_choices.h"
#include "sim/search/whole_faults.h"

namespace pawl::sim {
namespace {

/// Each half gets so many seeds before the failure is taken to need places of both.
constexpr int kSeedsPerHalf = 3;
constexpr std::size_t kLastPlaces = 8;
constexpr std::size_t kRemovedHoldsMax = 200;

using PlaceNames = std::vector<std::string>;

/// The place of each hold, the last hold of each host first.
PlaceNames places_of_holds(const Smallest& smallest) {
  std::multimap<std::size_t, std::string> by_age;
  for (const auto& [stream, choices] : smallest.recording) {
    std::size_t age = 0;
    for (auto choice = choices.rbegin(); choice != choices.rend(); ++choice)
      if (!choice->is_quiet() && !place_of_hold(choice->label).empty())
        by_age.emplace(age++, place_of_hold(choice->label));
  }
  PlaceNames places;
  for (auto& [age, place] : by_age) places.push_back(std::move(place));
  return places;
}

PlaceNames distinct(PlaceNames places) {
  std::set<std::string> seen;
  std::erase_if(places, [&](const std::string& place) { return !seen.insert(place).second; });
  return places;
}

void allow_places(std::span<const std::string> places, const Smallest& smallest, ChoiceList& partial) {
  std::uint64_t count = 0;
  std::uint64_t total = 0;
  for (const auto& [stream, choices] : smallest.choices.streams)
    for (const auto& [where, made] : choices)
      if (!place_of_hold(where.label).empty()) {
        ++count;
        total += made.value;
      }
  for (const std::string& place : places)
    partial.streams[kHoldPlaceStream][{std::string(kHoldPlaceLabel) + place, 0}] = {
        total / std::max(count, std::uint64_t{1}), 0};
}

/// The same run with only the holds at these places.
Trial same_run_at(std::span<const std::string> places, const Smallest& smallest) {
  const std::set<std::string_view> kept(places.begin(), places.end());
  ChoiceList list = smallest.choices;
  for (auto& [stream, choices] : list.streams)
    std::erase_if(choices, [&](const auto& choice) {
      const std::string_view place = place_of_hold(choice.first.label);
      return !place.empty() && !kept.contains(place);
    });
  return trial_of(std::move(list));
}

/// A run with the same settings, and new holds at these places.
Trial new_run_at(std::span<const std::string> places, const Smallest& smallest, std::uint64_t seed) {
  ChoiceList list{ChoiceList::Rule::Partial, {}, {}};
  for (const auto& [stream, choices] : smallest.recording)
    for (const Choice& choice : choices)
      if (!stream.contains('.')) list.streams[stream][{choice.label, choice.number}] = {choice.value, 0};
  allow_places(places, smallest, list);
  keep_faults(smallest, list);
  return trial_of(std::move(list), seed);
}

/// Takes the first trial that fails. It has fewer places, which matters more than its size.
bool take_first_failing(Trials& trials, const std::vector<Trial>& tries, Smallest& smallest) {
  const auto found = trials.first_failing(tries, smallest.failure, events_allowed(smallest));
  auto run = found ? record_candidate(trials, tries[*found], smallest) : std::nullopt;
  if (!run) return false;
  smallest = *std::move(run);
  return true;
}

void halve_places(Trials& trials, std::uint64_t& next_seed, Smallest& smallest) {
  while (!trials.is_over()) {
    const PlaceNames places = distinct(places_of_holds(smallest));
    if (places.size() <= 1) return;
    const std::span<const std::string> all = places;
    const auto late = all.first(all.size() / 2);
    const auto early = all.subspan(all.size() / 2);
    // The hold that matters is usually one of the last before the violation.
    const auto last = all.first(std::max<std::size_t>(1, std::min(late.size() / 2, kLastPlaces)));
    std::vector<Trial> tries{same_run_at(last, smallest), new_run_at(last, smallest, ++next_seed),
                             same_run_at(late, smallest), same_run_at(early, smallest)};
    for (int i = 0; i < kSeedsPerHalf; ++i)
      for (const auto half : {late, early}) tries.push_back(new_run_at(half, smallest, ++next_seed));
    if (!take_first_failing(trials, tries, smallest)) return;
  }
}

/// The stream and the name of each hold.
std::vector<std::pair<std::string, ChoiceList::Place>> holds_of(const Smallest& smallest) {
  std::vector<std::pair<std::string, ChoiceList::Place>> holds;
  for (const auto& [stream, choices] : smallest.recording)
    for (const Choice& choice : choices)
      if (!choice.is_quiet() && !place_of_hold(choice.label).empty())
        holds.push_back({stream, {choice.label, choice.number}});
  return holds;
}

/// Removes runs of holds, ever shorter ones. They go before other choices do, because the verdict names them.
void remove_holds(Trials& trials, Smallest& smallest) {
  for (std::size_t size = holds_of(smallest).size() / 2; size > 0; size /= 2) {
    for (std::size_t first = 0; !trials.is_over();) {
      const auto holds = holds_of(smallest);
      if (first >= holds.size() || holds.size() <= size) break;
      ChoiceList fewer = smallest.choices;
      for (const auto& [stream, name] : std::span(holds).subspan(first, std::min(size, holds.size() - first)))
        fewer.streams[stream].erase(name);
      if (!take_first_failing(trials, {trial_of(std::move(fewer))}, smallest)) first += size;
    }
  }
}

}  // namespace

bool remove_all_holds(Trials& trials, Smallest& smallest) {
  return places_of_holds(smallest).empty() ||
         take_first_failing(trials, {same_run_at({}, smallest)}, smallest);
}

void narrow_hold_places(Trials& trials, std::uint64_t& next_seed, Smallest& smallest) {
  if (remove_all_holds(trials, smallest)) return;
  halve_places(trials, next_seed, smallest);
  // Among more holds, each removal shifts too much.
  if (holds_of(smallest).size() <= kRemovedHoldsMax) remove_holds(trials, smallest);
}

void keep_hold_places(const Smallest& smallest, ChoiceList& partial) {
  allow_places(distinct(places_of_holds(smallest)), smallest, partial);
}

}  // namespace pawl::sim
