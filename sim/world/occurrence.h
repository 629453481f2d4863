#pragma once
// A fault of the plan that happened, for those who judge how the clients were served around it.

#include "sim/base/event_queue.h"
#include "sim/scenario/plan.h"
#include "sim/system/system.h"

namespace pawl::sim {

struct Occurrence {
  FaultKind kind = FaultKind::Crash;
  HostId host;
  SimTime began;
  SimTime ended = kSimNever;
};

}  // namespace pawl::sim
