#pragma once
// What the counts of a campaign say: what a pass rests on, and why it may prove little.

#include <string>
#include <vector>

#include "sim/oracle/counts.h"

namespace pawl::sim {

/// Names a property that no run has judged, or a kind of call that never succeeded. It is empty if there is
/// none.
std::string never_succeeded(const CountSum& counts);
/// Names a kind of call that was almost never answered. It is empty if there is none.
std::string rarely_answered(const CountSum& counts);
/// Returns a reason if runs were meant to have faults and none struck.
std::string never_struck(const CountSum& counts);
/// The calls, commands, faults, runs, failovers and restarts, in one line. It is empty unless the runs are of
/// real programs.
std::string evidence_summary(const CountSum& counts);
/// Says which outages a default campaign has covered, and what a longer one would add.
std::string plan_summary(const CountSum& counts);
std::vector<std::string> campaign_warnings(const CountSum& counts);

}  // namespace pawl::sim
