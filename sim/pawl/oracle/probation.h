#pragma once
// Checks that a node which keeps freezing must stay well for longer each time before it is handed a group.

#include <cstdint>
#include <optional>
#include <vector>

#include "sim/oracle/findings.h"
#include "sim/pawl/oracle/step_seen.h"

namespace pawl::sim {

class Probation {
 public:
  /// `options` are those of every node.
  Probation(std::uint32_t nodes, const node::Options& options, Findings& findings);

  void stepped(const GroupsStep& step);

 private:
  struct Record {
    std::optional<SimTime> stepped_at;
    SimTime back_at;
    /// The pauses that its peers cannot have missed, nor forgotten.
    std::uint32_t pauses = 0;
  };

  Findings* findings_;
  Duration timeout_;
  std::uint32_t doublings_max_;
  std::vector<Record> nodes_;
};

}  // namespace pawl::sim
