#pragma once
// `pawl init`: creates a cluster from nodes with empty data directories, or ends a node's doubt about another
// cluster (core/identity/founding.cc).

#include "real/cli/flags.h"
#include "real/cli/members.h"

namespace pawl::real::cli {

/// Waits until the nodes that took the order are ready.
MemberAnswer run_init(const Flags& flags, bool is_forced);

}  // namespace pawl::real::cli
