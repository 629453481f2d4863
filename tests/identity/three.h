#pragma once
// A cluster of the nodes 1, 2 and 3 on the machines m1, m2 and m3. Its first folders have their nodes'
// numbers.

#include <string>

#include "core/identity/command_line.h"
#include "core/identity/membership.h"

namespace pawl::identity {

inline Address at(const std::string& machine) { return {machine, 7421}; }

inline CommandLine line_of(std::uint64_t node) {
  return {.id = NodeId{node},
          .members = {{NodeId{1}, at("m1")}, {NodeId{2}, at("m2")}, {NodeId{3}, at("m3")}}};
}

inline KnownCluster founder(std::uint64_t node) {
  KnownCluster known = first_start(line_of(node), node).value();
  known.record.stage = birth::Stage::Open;
  known.record.members = {{NodeId{1}, 1}, {NodeId{2}, 2}, {NodeId{3}, 3}};
  return known;
}

/// A later folder of the node, which has found the cluster.
inline KnownCluster guest(std::uint64_t node, std::uint64_t number) {
  KnownCluster known = founder(node);
  known.self.number = number;
  known.record.stage = birth::Stage::Guest;
  return known;
}

}  // namespace pawl::identity
