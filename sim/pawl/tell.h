#pragma once
// How pawl tells its story: a node after a step, its messages and its clients' calls as the values that the
// story keeps. Roles, values and logs are those of group 0; messages and writes name their groups. Decides
// nothing.

#include <cstdint>
#include <string>
#include <vector>

#include "core/node/group/group.h"
#include "sim/pawl/client/chronicle.h"
#include "sim/pawl/system.h"
#include "sim/trace/story.h"

namespace pawl::sim {

Vocabulary tell_vocabulary();

/// The terms of the group's log, which stands as `raft` says.
LogTold log_of(const node::Group& node, const raft::Status& raft);

enum class LogPart : std::uint8_t { IfChanged, Whole };

/// The node after the step that made these effects.
StepTold tell_step(const PawlNode& node, const Effects<Pawl>& effects, LogPart log);

/// All that one envelope carries.
FlightTold tell_flight(const std::vector<node::PeerMessage>& messages);

std::vector<Story::Call> tell_calls(const Chronicle& chronicle);

}  // namespace pawl::sim
