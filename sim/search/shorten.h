#pragma once
// Removes time, clients and operations from a failing run (sim/run/needs.h).

#include "sim/search/smallest.h"

namespace pawl::sim {

bool lists_needs(const ChoiceList& choices);

/// Those that are left become choices of the run, so its size may grow.
void shorten(Trials& trials, Smallest& smallest);

}  // namespace pawl::sim
