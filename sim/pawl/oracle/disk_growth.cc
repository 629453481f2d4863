#include "sim/pawl/oracle/disk_growth.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/quotas.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

bool proposes_a_value(const node::Persist& part, const node::Group& leader) {
  const raft::Raft& group = leader.raft();
  const auto is_value = [&](const machine::Request& it) { return is_growing_set(it, leader.machine()); };
  return group.is_leader() && std::ranges::any_of(part.log.append, [&](const raft::Entry& it) {
           return it.command != nullptr && it.term == group.term() &&
                  std::ranges::any_of(it.command->requests, is_value);
         });
}

}  // namespace

void DiskGrowth::booted(NodeId id, const node::Node& node) {
  data_bytes_[id.value].resize(node.group_count());
  stepped(id, node, nullptr);
}

void DiskGrowth::stepped(NodeId id, const node::Node& node, const node::NodeWrite* write) {
  // The groups take their steps one after another, so a leader may have seen either size of each.
  std::uint64_t least = 0;
  std::set<GroupId> changed;
  for (GroupId group; group.value < node.group_count(); group = group.next()) {
    // Such a group has judged the request on a state that is gone.
    if (std::exchange(applied_[{id, group}], node.group(group).applied()) != node.group(group).applied() ||
        node.group(group).is_applying())
      changed.insert(group);
    const std::uint64_t bytes = node.group(group).machine().sequence_bytes();
    least += std::min(bytes, std::exchange(data_bytes_[id.value][group.value], bytes));
  }
  if (write == nullptr || least < quota_bytes_) return;
  for (const node::Persist& part : write->parts)
    if (!changed.contains(part.group) && proposes_a_value(part, node.group(part.group)))
      findings_->violated(
          oracle::kBounds,
          fmt::format("node {} accepted a value although {} bytes are in use and the disk quota is {}",
                      id.value, least, quota_bytes_));
}

}  // namespace pawl::sim
