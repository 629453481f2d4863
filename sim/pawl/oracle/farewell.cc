#include "sim/pawl/oracle/farewell.h"

#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void Farewell::look(std::span<const raft::Configuration* const> committed) {
  const raft::Configuration& first = *committed.front();
  const std::vector<NodeId> left = std::exchange(leaving_, {});
  std::ranges::set_difference(first.outgoing, first.voters, std::back_inserter(leaving_));
  if (first.is_joint()) return;
  PAWL_SOMETIMES("members.first-group-lets-a-voter-go", !left.empty());
  for (const NodeId member : left)
    for (std::size_t group = 1; group < committed.size(); ++group)
      if (committed[group]->is_voter(member))
        findings_->violated(
            oracle::kSteward,
            fmt::format("group 0 removed voter {}, which still votes in group {}", member.value, group));
}

}  // namespace pawl::sim
