#pragma once
// What happened inside a node, as a line for a person: who, what, term, index.

#include <optional>

#include "core/node/effects.h"
#include "real/base/log.h"

namespace pawl::real {

struct EventLine {
  LogLevel level;
  LogMessage message;
};

/// The line for an event of the node `self`; none for events that come with every request, unless `least` is
/// Debug.
std::optional<EventLine> render(const node::Event& event, NodeId self, LogLevel least);

/// Puts `group=` before the other fields.
void add_group_field(LogMessage& message, GroupId group);

}  // namespace pawl::real
