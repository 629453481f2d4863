#pragma once
// Draws the nodes' zones, and the faults that take out a whole zone.

#include "sim/choice/stream.h"
#include "sim/pawl/plan.h"

namespace pawl::sim {

void draw_zones(Stream& choices, Plan& plan);

}  // namespace pawl::sim
