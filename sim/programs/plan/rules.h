#pragma once
// Runs for the protocol between the servers. One or two faults recur, and each lasts a little longer than a
// failover takes. Up to three rules strike again at what those faults provoke, for example at each new
// leader. Few such runs cut the power and none has a disk error, so that weak storage does not hide the
// protocol.

#include "sim/programs/plan/run_style.h"

namespace pawl::sim::external {

/// Replaces the faults of the plan, apart from the scenario's own rules, and completes the style.
void draw_rules(const Cluster& cluster, RunStyle& style, PlainPlan& plan, Stream& choices);

/// Whether RunStyle::outage_after_failover_ms applies to this fault.
bool ends_after_failover(const RunStyle& style, const FaultPlan& fault);

/// Describes the failover time and the faults of such a run, in one line.
std::string rules_text(const RunStyle& style, const PlainPlan& plan);

}  // namespace pawl::sim::external
