#pragma once
// What an operator must know about a change of the cluster although its leader accepts it.

#include <cstdint>
#include <string>
#include <vector>

#include "real/cli/member_command.h"
#include "real/cli/survey.h"

namespace pawl::real::cli {

/// A line for standard error if a single node with one group gets a second node; otherwise empty.
std::string growth_warning(const v1::StatusReply& leader, MemberAction action);

/// One sentence for each node and peer whose messages that node keeps rejecting. Unless `involved` is zero,
/// only where it is one of the two.
std::vector<std::string> rejection_warnings(const Survey& survey, std::uint64_t involved = 0);

/// Names a node that supports a lower feature level than another; empty if there is none.
std::string old_nodes_text(const Survey& survey);

}  // namespace pawl::real::cli
