#pragma once
// Checks the order in which an upgrade is finalized (core/identity/finalization.cc).

#include <map>
#include <set>
#include <string>
#include <utility>

#include "sim/pawl/site/machine.h"

namespace pawl::sim {

class LevelOracle {
 public:
  /// `folder` is what a machine's disk holds durably.
  void observe(const SiteFolder& folder);
  /// Returns the violation after a step of the machine; empty if there is none.
  std::string check(const Machine& machine);

 private:
  std::string check_confirmations(const Machine& leader) const;

  /// The node and storage ID of each data directory that was durably raised.
  std::set<std::pair<NodeId, std::uint64_t>> raised_;
  /// For each group, an index at which the new level was committed.
  std::map<GroupId, LogIndex> committed_at_;
  bool is_logged_ = false;
};

}  // namespace pawl::sim
