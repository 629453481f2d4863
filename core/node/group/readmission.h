#pragma once
// Readmits a node that lost its data directory.

#include "core/node/group/step_context.h"

namespace pawl::node {

/// On the leader: replaces the former member of one of the step's guests. Guests are not remembered between
/// steps, so a directory that was lost in turn cannot displace its successor.
void readmit_guests(StepContext& ctx);

}  // namespace pawl::node
