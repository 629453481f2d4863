#pragma once
// `pawl health` and `pawl upgrade status`: reports on a survey of the cluster.

#include "real/cli/members.h"
#include "real/cli/survey.h"

namespace pawl::real::cli {

/// Whether every group keeps a majority of in-sync voters without these nodes.
bool can_stop(const Survey& survey, const NodeSet& nodes);

/// Exit code 0: healthy; 1: degraded; 2: a group is not known to serve. If `to_stop` names nodes, 0 and 1 say
/// instead whether they can be stopped together. `zone_to_stop` adds the nodes of that zone.
MemberAnswer report_health(Format format, const Survey& survey, NodeSet to_stop,
                           const std::string& zone_to_stop = {});

MemberAnswer report_upgrade(Format format, const Survey& survey);

}  // namespace pawl::real::cli
