#include "sim/search/saved_faults.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "sim/choice/fault_choices.h"
#include "sim/run/site_faults.h"
#include "sim/search/whole_faults.h"

namespace pawl::sim {
namespace {

/// Seeds that draw all choices that the list leaves open.
constexpr std::uint64_t kSeedsAround = 8;
constexpr std::uint64_t kForcedChoicesMax = 200;

void add_site_fault(ChoiceList& list, const SiteFault& fault, ChoiceList::Made length_ms) {
  list.streams[kSiteFaultStream][{site_fault_label(fault), fault.visit}] = length_ms;
}

ChoiceList without_site_faults(ChoiceList list) {
  for (const SiteFault& fault : site_faults_in(list))
    list.streams[kSiteFaultStream].erase({site_fault_label(fault), fault.visit});
  return list;
}

/// Each named fault strikes so many visits later. Nothing if one would come before the first visit.
std::optional<ChoiceList> with_shifted_visits(const ChoiceList& list, std::int64_t shift) {
  ChoiceList shifted = without_site_faults(list);
  for (SiteFault fault : site_faults_in(list)) {
    const ChoiceList::Made length =
        list.streams.at(kSiteFaultStream).at({site_fault_label(fault), fault.visit});
    const std::int64_t visit = static_cast<std::int64_t>(fault.visit) + shift;
    if (visit < 1) return std::nullopt;
    fault.visit = static_cast<std::uint64_t>(visit);
    add_site_fault(shifted, fault, length);
  }
  return shifted;
}

/// Each fault that strikes by time begins so much later. Nothing if the list has none.
std::optional<ChoiceList> with_shifted_times(ChoiceList list, Duration shift) {
  bool is_shifted = false;
  for (auto& [stream, choices] : list.streams) {
    const auto first = choices.find({"fault.first", 0});
    if (first == choices.end()) continue;
    const std::int64_t us = static_cast<std::int64_t>(first->second.value) + shift.ns / microseconds(1).ns;
    first->second.value = static_cast<std::uint64_t>(std::max<std::int64_t>(us, 0));
    is_shifted = true;
  }
  return is_shifted ? std::optional(std::move(list)) : std::nullopt;
}

std::vector<Trial> trials_around(ChoiceList list) {
  std::vector<Trial> trials;
  const std::vector<SiteFault> named = site_faults_in(list);
  if (!named.empty()) {
    const auto first = static_cast<std::int64_t>(std::ranges::min(named, {}, &SiteFault::visit).visit);
    for (const std::int64_t shift : std::set<std::int64_t>{1 - first, -2, -1, 1, 2})
      if (auto shifted = shift == 0 ? std::nullopt : with_shifted_visits(list, shift))
        trials.push_back(trial_of(*std::move(shifted)));
  }
  for (const std::int64_t ms : {5, -5, 20, -20, 60, -60})
    if (auto shifted = with_shifted_times(list, milliseconds(ms)))
      trials.push_back(trial_of(*std::move(shifted)));
  list.rule = ChoiceList::Rule::Partial;
  // With all the delays and schedules of a whole run, a seed would have nothing left to draw.
  if (list.size() > kForcedChoicesMax)
    std::erase_if(list.streams, [](const auto& stream) {
      return stream.first.contains('.') && !stream.first.starts_with(kFaultStreamPrefix);
    });
  // The sites may be gone, so half of the seeds have the scenario's own faults instead.
  ChoiceList unnamed = without_site_faults(list);
  unnamed.streams[kSiteFaultStream].erase({kOnlyNamedFaults, 0});
  std::erase_if(unnamed.streams,
                [](const auto& stream) { return stream.first.starts_with(kFaultStreamPrefix); });
  for (std::uint64_t seed = 1; seed <= 2 * kSeedsAround; ++seed)
    trials.push_back(trial_of(seed <= kSeedsAround ? list : unnamed, seed));
  return trials;
}

}  // namespace

void name_kills_by_site(Trials& trials, Smallest& smallest) {
  if (!has_timed_kills(smallest)) return;
  RunSettings listing;
  listing.lists_sites = true;
  listing.events_max = smallest.result.events;
  const auto kills = parse_site_faults(trials.run(trial_of(smallest.choices), listing).kills_by_site);
  if (!kills || kills->empty()) return;
  // The last kill alone is the likeliest cause, and the shortest to read.
  std::vector<std::vector<SiteFault>> attempts;
  for (auto kill = kills->rbegin(); kill != kills->rend() && attempts.size() < kSeedsAround; ++kill)
    attempts.push_back({*kill});
  if (kills->size() > 1) attempts.push_back(*kills);
  const auto usual_ms =
      static_cast<std::uint64_t>(usual_length(SiteFaultKind::KillProcess).ns / milliseconds(1).ns);
  for (const std::vector<SiteFault>& faults : attempts) {
    // A saved failure lasts longer with such a name, so a mere limit of time does not end these few runs.
    if (trials.has_assured_runs() && trials.is_over()) return;
    ChoiceList list = smallest.choices;
    list.streams[kSiteFaultStream][{kOnlyNamedFaults, 0}] = {1, 0};
    for (const SiteFault& fault : faults) add_site_fault(list, fault, {usual_ms, 0});
    if (auto run = record_prefix(trials, trial_of(std::move(list)), smallest, kEventsMax)) {
      smallest = *std::move(run);
      return;
    }
  }
}

void strike_first_visits(Trials& trials, Smallest& smallest) {
  const std::vector<SiteFault> named = site_faults_in(smallest.choices);
  if (named.empty() || trials.is_over()) return;
  const auto first = static_cast<std::int64_t>(std::ranges::min(named, {}, &SiteFault::visit).visit);
  // The first visit may be the only one of its batch, or may differ from all others.
  constexpr std::int64_t kEarlyVisitsMax = 3;
  std::vector<Trial> tries;
  for (std::int64_t visit = 1; visit <= kEarlyVisitsMax && visit < first; ++visit)
    tries.push_back(trial_of(with_shifted_visits(smallest.choices, visit - first).value()));
  const auto found = trials.first_failing(tries, smallest.failure, events_allowed(smallest));
  if (auto run = found ? record_candidate(trials, tries[*found], smallest) : std::nullopt)
    smallest = *std::move(run);
}

FaultyRun run_and_list_faults(Trials& trials, const Trial& trial) {
  FaultyRun run{{}, Story(), {}};
  RunSettings settings;
  settings.story = &run.story;
  run.result = trials.run(trial, settings);
  for (const Story::Fault& fault : run.story.faults()) run.faults.emplace(fault.name);
  return run;
}

std::optional<Trial> search_around(Trials& trials, const ChoiceList& choices,
                                   const std::function<bool(const Violation&)>& is_sought,
                                   const std::function<void(std::size_t, std::size_t)>& on_run) {
  const std::vector<Trial> around = trials_around(choices);
  for (std::size_t i = 0; i < around.size() && !trials.is_over(); ++i) {
    on_run(i, around.size());
    const RunResult result = trials.run(around[i], {});
    if (result.violation && is_sought(*result.violation)) return around[i];
  }
  return std::nullopt;
}

}  // namespace pawl::sim
