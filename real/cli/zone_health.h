#pragma once
// What `pawl health` says about zones.

#include <expected>
#include <map>
#include <string>
#include <vector>

#include "real/cli/survey.h"

namespace pawl::real::cli {

/// The members of each zone that the cluster has recorded or that a responding node was started with.
std::map<std::string, NodeSet> zones_in(const Survey& survey);

/// The error lists the zones that exist.
std::expected<NodeSet, std::string> nodes_in_zone(const Survey& survey, const std::string& zone);

/// Zones that cannot be lost, and nodes that placement cannot take into account.
std::vector<std::string> zone_warnings(const Survey& survey);

}  // namespace pawl::real::cli
