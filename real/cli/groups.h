#pragma once
// `pawl group list`: each group with its slots and its leader, as the node knows it that is furthest in it.

#include <string>
#include <vector>

#include "real/cli/flags.h"
#include "real/cli/status.h"

namespace pawl::real::cli {

/// `answers` were asked for with their groups; empty if nobody has told of any.
std::string render_groups(Format format, const std::vector<NodeAnswer>& answers);

/// Whether it does not live yet where it is to.
bool moves(const v1::Group& group);

}  // namespace pawl::real::cli
