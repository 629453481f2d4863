#include "sim/pawl/oracle/disk_growth.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/node/command.h"
#include "sim/pawl/oracle/quotas.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {
namespace {

/// The leader may have judged a request before or after the entries that it applied in this step.
bool proposes_a_value(const node::Persist& part, const node::Group& leader,
                      const machine::StateMachine& before) {
  const raft::Raft& group = leader.raft();
  const auto is_value = [&](const machine::Request& it) {
    return is_growing_set(it, before) && is_growing_set(it, leader.machine());
  };
  return group.is_leader() && std::ranges::any_of(part.log.append, [&](const raft::Entry& it) {
           return it.command != nullptr && it.term == group.term() &&
                  std::ranges::any_of(it.command->requests, is_value);
         });
}

}  // namespace

void DiskGrowth::booted(NodeId id, const node::Node& node) {
  data_bytes_[id.value].resize(node.group_count());
  std::erase_if(states_, [&](const auto& it) { return it.first.first == id; });
  stepped(id, node, nullptr);
}

void DiskGrowth::stepped(NodeId id, const node::Node& node, const node::NodeWrite* write) {
  // The groups take their steps one after another, so a leader may have seen either size of each.
  std::uint64_t least = 0;
  for (GroupId group; group.value < node.group_count(); group = group.next()) {
    const std::uint64_t bytes = node.group(group).machine().sequence_bytes();
    least += std::min(bytes, std::exchange(data_bytes_[id.value][group.value], bytes));
  }
  if (write != nullptr && least >= quota_bytes_)
    for (const node::Persist& part : write->parts)
      if (proposes_a_value(part, node.group(part.group), states_.at({id, part.group}).machine))
        findings_->violated(
            oracle::kBounds,
            fmt::format("node {} accepted a value although {} bytes are in use and the disk quota is {}",
                        id.value, least, quota_bytes_));
  for (GroupId at; at.value < node.group_count(); at = at.next()) {
    const node::Group& group = node.group(at);
    const auto known = states_.find({id, at});
    if (known == states_.end() || known->second.applied != group.applied() || known->second.is_applying ||
        group.is_applying())
      states_.insert_or_assign({id, at}, State{group.applied(), group.is_applying(), group.machine()});
  }
}

}  // namespace pawl::sim
