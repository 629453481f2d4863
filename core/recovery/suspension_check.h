#pragma once
// Refuses requests that could repeat what a cluster issued after the backup from which it was restored.

#include <optional>

#include "core/node/node.h"

namespace pawl::recovery {

/// If false, check_suspensions() refuses nothing unless it assumes all suspensions.
bool has_suspensions(const node::Node& node);

/// Such a node could forward a request before the snapshot of group 0 has told it of any suspension.
bool is_joining(const node::Node& node);

/// The refusal, which names the remedy. A node that lacks the state of group 0 must assume all suspensions.
std::optional<Error> check_suspensions(const node::Node& node, const machine::Request& request,
                                       bool assumes_all);

}  // namespace pawl::recovery
