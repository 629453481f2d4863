#pragma once
// `pawl member list`.

#include <string>

#include "real/cli/survey.h"

namespace pawl::real::cli {

/// Roles and addresses come from the leader of group 0, and each member's lag from the survey of all groups.
std::string render_members(Format format, const v1::StatusReply& leader, const Survey& survey);

}  // namespace pawl::real::cli
