#pragma once
// The second way to a smaller failure: leave choices out. By kinds and labels, by streams, then ever fewer at
// a time (delta debugging, Zeller 2002); what must stay is brought as near to its quiet value as it can be.

#include <string_view>

#include "sim/search/smallest.h"

namespace pawl::sim {

void leave_out(Trials& trials, Smallest& smallest);
/// The same for only the choices with this label: first all of them, then all of a stream, then ever shorter
/// stretches.
void leave_out_label(Trials& trials, std::string_view label, Smallest& smallest);
/// The same for whole faults of real programs (whole_faults.h).
void leave_out_faults(Trials& trials, Smallest& smallest);
void bring_near(Trials& trials, Smallest& smallest);

}  // namespace pawl::sim
