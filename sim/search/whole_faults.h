#pragma once
// The faults of a run of real programs, each of which can be removed as a whole: those that strike by time or
// by a rule (sim/choice/fault_choices.h), and those at sites.

#include <string>
#include <utility>
#include <vector>

#include "sim/search/smallest.h"

namespace pawl::sim {

/// The stream and the place of a choice.
using ChoiceName = std::pair<std::string, ChoiceList::Place>;

/// The choices that make each fault strike. Those at sites come last, in the order of the run.
std::vector<std::vector<ChoiceName>> faults_of(const Smallest& smallest);
/// The faults at sites that the verdict names as likely causes.
bool is_named_by_verdict(const ChoiceName& fault, const Smallest& smallest);
bool has_timed_kills(const Smallest& smallest);

/// `list` has the run's choices except for some strikes of this stream. A fault that does not strike draws no
/// host and no aim, so this renumbers the choices of the later ones, which then stay as they were.
void renumber_after_removal(const std::string& stream, const Smallest& smallest, ChoiceList& list);

/// Lets a partial list draw no other faults by time than the run has, and none at all if it has none.
void keep_faults(const Smallest& smallest, ChoiceList& partial);

}  // namespace pawl::sim
