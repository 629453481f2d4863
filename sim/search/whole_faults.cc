#include "sim/search/whole_faults.h"

#include <algorithm>
#include <map>

#include "sim/choice/fault_choices.h"
#include "sim/run/site_faults.h"

namespace pawl::sim {
namespace {

/// A turn that has found nobody to strike belongs to the fault that follows it.
void add_timed_faults(const std::string& stream, const std::vector<Choice>& choices,
                      std::vector<std::vector<ChoiceName>>& faults) {
  bool was_in_vain = false;
  for (const Choice& choice : choices) {
    was_in_vain = was_in_vain || choice.label == "fault.again";
    if (choice.label != kFaultStrikesLabel || choice.value == 0) continue;
    if (!std::exchange(was_in_vain, false)) faults.emplace_back();
    faults.back().push_back({stream, {choice.label, choice.number}});
  }
}

}  // namespace

std::vector<std::vector<ChoiceName>> faults_of(const Smallest& smallest) {
  std::vector<std::vector<ChoiceName>> faults;
  for (const auto& [stream, choices] : smallest.recording)
    if (stream.starts_with(kFaultStreamPrefix)) add_timed_faults(stream, choices, faults);
  std::vector<ChoiceList::Place> at_sites;
  for (const SiteFault& fault : site_faults_in(smallest.choices))
    at_sites.push_back({site_fault_label(fault), fault.visit});
  if (at_sites.empty()) return faults;
  for (const Choice& choice : smallest.recording.at(kSiteFaultStream))
    if (const ChoiceList::Place place{choice.label, choice.number}; std::erase(at_sites, place) > 0)
      faults.push_back({{kSiteFaultStream, place}});
  return faults;
}

bool is_named_by_verdict(const ChoiceName& fault, const Smallest& smallest) {
  const auto& [label, visit] = fault.second;
  const std::string name = visit == 1 ? label : label + '.' + std::to_string(visit);
  return std::ranges::count(smallest.result.violation.value().site_faults, name) > 0;
}

bool has_timed_kills(const Smallest& smallest) {
  return std::ranges::any_of(faults_of(smallest), [](const std::vector<ChoiceName>& fault) {
    return fault.front().first.starts_with("fault.kill") || fault.front().first.starts_with("fault.crash");
  });
}

void renumber_after_removal(const std::string& stream, const Smallest& smallest, ChoiceList& list) {
  const ChoiceList::Stream kept = std::exchange(list.streams[stream], {});
  std::map<std::string, std::uint64_t> undrawn;
  bool is_skipped = false;
  for (const Choice& choice : smallest.recording.at(stream)) {
    const auto listed = kept.find({choice.label, choice.number});
    // A turn without a strike still lasts its time, and then the pause until the next one begins.
    if (choice.label == kFaultStrikesLabel) is_skipped = choice.value != 0 && listed == kept.end();
    if (choice.label == "fault.every") is_skipped = false;
    if (is_skipped && choice.label != kFaultStrikesLabel && choice.label != "fault.lasts")
      ++undrawn[choice.label];
    else if (listed != kept.end())
      list.streams[stream][{choice.label, choice.number - undrawn[choice.label]}] = listed->second;
  }
  if (list.streams[stream].empty()) list.streams.erase(stream);
}

void keep_faults(const Smallest& smallest, ChoiceList& partial) {
  if (faults_of(smallest).empty()) partial.streams[kSiteFaultStream][{kOnlyNamedFaults, 0}] = {1, 0};
  for (const auto& [stream, choices] : smallest.choices.streams)
    if (stream.starts_with(kFaultStreamPrefix)) partial.streams[stream] = choices;
  partial.hushed.push_back({std::string(kFaultStreamPrefix) + '*', kFaultStrikesLabel, 0});
}

}  // namespace pawl::sim
