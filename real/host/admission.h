#pragma once
// Refuses the requests that a node cannot judge yet, or that a restore has suspended, before they reach it.

#include "core/node/node.h"
#include "real/host/client_requests.h"

namespace pawl::real {

void screen_requests(ClientRequests& requests, const node::Node& node, Instant now);

}  // namespace pawl::real
