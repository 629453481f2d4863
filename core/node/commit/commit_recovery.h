#pragma once
// Finds the transactions that their coordinating node will not complete. The leader of each group does this
// for the group's holds and decisions. Acting too early aborts a transaction, but is safe.

#include <cstdint>
#include <map>
#include <vector>

#include "core/machine/commit/ledger.h"
#include "core/node/commit/task.h"
#include "core/node/group/options.h"
#include "core/node/liveness.h"

namespace pawl::node {

class CommitRecovery {
 public:
  struct View {
    GroupId group;
    const commit::Ledger& ledger;
    const Liveness& liveness;
    const Options& options;
    Instant now;
    /// Of the group's last applied entry.
    WallTime calendar;
  };

  /// Called once in a heartbeat interval.
  std::vector<Delivery> inspect(const View& view);

 private:
  struct Timer {
    Instant due;
    bool has_fired = false;
  };
  std::map<commit::Ledger::HoldKey, Timer> timers_;
};

}  // namespace pawl::node
