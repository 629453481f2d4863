#pragma once
// The part of a plan that concerns the store scripts.

#include "sim/pawl/plan.h"
#include "sim/pawl/scenario.pb.h"

namespace pawl::sim {

/// Call it when the clients have been drawn.
void draw_store(const proto::Scenario& scenario, Stream& choices, Plan& plan);

}  // namespace pawl::sim
