#include "core/raft/configuration.h"

#include <algorithm>

namespace pawl::raft {
namespace {

bool holds(const std::vector<NodeId>& nodes, NodeId node) {
  return std::ranges::find(nodes, node) != nodes.end();
}

}  // namespace

bool Configuration::is_voter(NodeId node) const { return holds(voters, node) || holds(outgoing, node); }

bool Configuration::is_member(NodeId node) const { return is_voter(node) || holds(learners, node); }

bool Configuration::is_bystander(NodeId node) const { return holds(bystanders, node) && !is_member(node); }

std::vector<NodeId> Configuration::members() const {
  std::vector<NodeId> all = voters;
  all.insert(all.end(), outgoing.begin(), outgoing.end());
  all.insert(all.end(), learners.begin(), learners.end());
  std::sort(all.begin(), all.end());
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return all;
}

}  // namespace pawl::raft
