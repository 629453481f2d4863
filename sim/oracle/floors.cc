#include "sim/oracle/floors.h"

#include <fmt/format.h>

#include <algorithm>

namespace pawl::sim {

std::string below(const std::vector<Floor>& floors) {
  const auto missed = std::ranges::find_if_not(floors, &Floor::is_reached);
  if (missed == floors.end()) return {};
  return fmt::format("{}: {}, expected at least {}", missed->what, missed->is, missed->promised);
}

void FloorSum::add(const std::vector<Floor>& floors_of_a_run) {
  add_totals(floors_of_a_run, 1, std::ranges::all_of(floors_of_a_run, &Floor::is_reached) ? 0 : 1);
}

std::vector<Floor> FloorSum::totals() const {
  std::vector<Floor> totals;
  for (const auto& [what, line] : lines_) totals.push_back({what, line.is, line.promised});
  return totals;
}

void FloorSum::add_totals(const std::vector<Floor>& totals, std::uint64_t runs, std::uint64_t thin_runs) {
  runs_ += runs;
  thin_runs_ += thin_runs;
  for (const Floor& floor : totals) {
    auto line = lines_.find(floor.what);
    if (line == lines_.end()) line = lines_.emplace(std::string(floor.what), Line{}).first;
    line->second.is += floor.is;
    line->second.promised += floor.promised;
  }
}

std::string FloorSum::below() const {
  for (const auto& [what, line] : lines_)
    if (line.is < line.promised)
      return fmt::format("{} in all runs: {}, expected at least {}", what, line.is, line.promised);
  if (runs_ >= kRunsToJudge && thin_runs_ * 100 > runs_ * kThinPercentMax)
    return fmt::format("{} of {} runs had too little activity; the limit is {} %", thin_runs_, runs_,
                       kThinPercentMax);
  return {};
}

}  // namespace pawl::sim
