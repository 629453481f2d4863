#pragma once
// What an operator must know about a change of the cluster although its leader accepts it.

#include <string>

#include "real/cli/member_command.h"
#include "real/cli/survey.h"

namespace pawl::real::cli {

/// A line for standard error if a single node with one group gets a second node; otherwise empty.
std::string growth_warning(const v1::StatusReply& leader, MemberAction action);

/// Names a node that supports a lower feature level than another; empty if there is none.
std::string old_nodes_text(const Survey& survey);

}  // namespace pawl::real::cli
