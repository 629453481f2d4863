#pragma once
// Judges that group 0 lets voters go last: a node that is removed ends when group 0 has left its joint
// configuration, and no other group may need its vote then.

#include <span>
#include <vector>

#include "core/raft/configuration.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class Farewell {
 public:
  explicit Farewell(Findings& findings) : findings_(&findings) {}

  /// After every step of group 0. By group: the newest members that anybody has committed.
  void look(std::span<const raft::Configuration* const> committed);

 private:
  Findings* findings_;
  /// Who loses its vote by the joint configuration that group 0 is in.
  std::vector<NodeId> leaving_;
};

}  // namespace pawl::sim
