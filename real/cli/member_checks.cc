#include "real/cli/member_checks.h"

#include <fmt/format.h>

#include <algorithm>

namespace pawl::real::cli {

std::string growth_warning(const v1::StatusReply& leader, MemberAction action) {
  if (action != MemberAction::Add || leader.group_count() != 1 || leader.members_size() != 5) return {};
  return "pawl: warning: this cluster has one Raft group: one node will lead all writes, and every node "
         "will hold all data. To get more, stop the cluster and use `pawld recover --groups`\n";
}

std::vector<std::string> rejection_warnings(const Survey& survey, std::uint64_t involved) {
  std::vector<std::string> warnings;
  for (const auto& [id, node] : survey.nodes)
    for (const v1::RejectedPeer& peer : node.status.rejected_peers())
      if (involved == 0 || involved == id || involved == peer.id())
        warnings.push_back(
            fmt::format("node {} keeps rejecting the messages of node {} ({} times, last: {}); check their "
                        "versions, their "
                        "logs and the network between them",
                        id, peer.id(), peer.count(), peer.reason()));
  return warnings;
}

std::string old_nodes_text(const Survey& survey) {
  std::uint32_t highest = 0;
  for (const auto& [id, node] : survey.nodes) highest = std::max(highest, node.status.supported_level());
  for (const auto& [id, node] : survey.nodes)
    if (node.responds && node.status.supported_level() < highest)
      return fmt::format("node {} does not support feature level {}; upgrade it", id, highest);
  return {};
}

}  // namespace pawl::real::cli
