#pragma once
// A group is a value, so a copy can be shown what would end or distort the real run. Each function copies a
// group as its latest step has left it, and returns what the copy did wrong, or nothing.

#include <span>
#include <string>

#include "core/node/node.h"

namespace pawl::sim {

/// Wakes the copy shortly before `wake_at`, the group's timer. If it then has work for a client, the timer is
/// too late. In a real run the next heartbeat would hide that.
std::string wake_early(const node::Node& node, GroupId id, Now now, Instant wake_at);

/// One after another, `voters` send the copy a wrong digest for its applied index. It must report each, and
/// stop serving exactly when no majority can agree with it. They have not sent their true digest yet.
std::string contradict_digest(const node::Node& node, GroupId id, Now now, std::span<const NodeId> voters);

}  // namespace pawl::sim
