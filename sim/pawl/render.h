#pragma once
// What happened, in words: one line for each event, message, write and request. Decides nothing.

#include <string>
#include <vector>

#include "core/node/group/group.h"

namespace pawl::sim {

/// What stands before the words of a group; before those of group 0, nothing.
std::string label_of(GroupId group);
/// One for each message of an envelope, with the label of its group.
std::vector<std::string> to_lines(const std::vector<node::PeerMessage>& messages);

std::string to_text(const node::Event& event);
std::string to_text(const node::PeerMessage& message);
std::string to_text(const node::Persist& persist);
std::string to_text(const node::Ask& ask);
std::string to_text(const machine::Outcome& outcome);

}  // namespace pawl::sim
