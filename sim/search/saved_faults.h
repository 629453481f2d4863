#pragma once
// Keeps a minimised failure meaningful when the system changes a little: its faults are named by their sites,
// and a short search tries the runs around it.

#include <functional>
#include <optional>
#include <set>
#include <string>

#include "sim/search/smallest.h"

namespace pawl::sim {

/// Replaces the kills that strike by time with kills at the nearest requests, if the run then fails in the
/// same way.
void name_kills_by_site(Trials& trials, Smallest& smallest);

/// Tries the faults at the first visits of their sites, which leaves less before them.
void strike_first_visits(Trials& trials, Smallest& smallest);

struct FaultyRun {
  RunResult result;
  Story story;
  /// The names of the kinds of fault that have struck.
  std::set<std::string> faults;
};
FaultyRun run_and_list_faults(Trials& trials, const Trial& trial);

/// The first run around that of `choices` whose violation is the one sought. The same arguments try the same
/// runs. `on_run` is told how many have been tried, and of how many.
std::optional<Trial> search_around(Trials& trials, const ChoiceList& choices,
                                   const std::function<bool(const Violation&)>& is_sought,
                                   const std::function<void(std::size_t, std::size_t)>& on_run);

}  // namespace pawl::sim
