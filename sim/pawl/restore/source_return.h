#pragma once
// Nodes of the old cluster come back, and call at the restored node.

#include <string>

#include "sim/pawl/client/session.h"

namespace pawl::sim {

/// Draws which of them do. The restored cluster must yield from when they can serve a group, also after they
/// have stopped. Returns what is wrong, or an empty string.
std::string check_return_of_source(PawlSession& me);

}  // namespace pawl::sim
