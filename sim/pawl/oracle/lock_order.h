#pragma once
// Judges by what clients saw, and by the order in which they saw it, that nobody overtakes in a line and that
// tokens and incarnations only grow. It knows neither the log nor the model, and holds under all faults.

#include "sim/oracle/findings.h"
#include "sim/pawl/client/chronicle.h"

namespace pawl::sim {

void judge_lock_order(const Chronicle& chronicle, Findings& findings);

}  // namespace pawl::sim
