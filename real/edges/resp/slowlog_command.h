#pragma once
// SLOWLOG GET, LEN and RESET, on the slow requests of all ports.

#include "real/edges/resp/responder.h"
#include "real/host/activity.h"

namespace pawl::real::resp {

/// False means: run the command again later.
bool run_slowlog(const Command& command, Responder& responder, Activity& activity);

}  // namespace pawl::real::resp
