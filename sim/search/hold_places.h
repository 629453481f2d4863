#pragma once
// Narrows a race down to the instructions at which threads must be held. Removing one of hundreds of holds
// shifts all later ones, so this halves the set of places instead, and draws new holds there. The fewer
// places are left, the likelier the failure is, and the sooner it comes.

#include <cstdint>

#include "sim/search/smallest.h"

namespace pawl::sim {

/// Tries the run without any. Returns whether it then has none.
bool remove_all_holds(Trials& trials, Smallest& smallest);
/// Does nothing to a run without holds.
void narrow_hold_places(Trials& trials, std::uint64_t& next_seed, Smallest& smallest);
/// Lets a partial list draw holds only where the smallest run has some.
void keep_hold_places(const Smallest& smallest, ChoiceList& partial);

}  // namespace pawl::sim
