#pragma once
// Combines a step's log changes, checkpoint and snapshot chunks into one numbered disk write.

#include <algorithm>

#include "core/node/group/applied_state.h"
#include "core/node/group/disk_health.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class WriteBuilder {
 public:
  PersistSeq next_seq() const { return next_seq_; }
  /// The groups of a node share one series of write numbers.
  void advance_to(PersistSeq seq) { next_seq_ = std::max(next_seq_, seq); }
  /// Every applied entry is in this write or an earlier one, so a checkpoint is never ahead of the log.
  void persist(raft::LogWrite&& write, AppliedState& state, DiskHealth& disk, bool is_quiescent,
               StepContext& ctx);

 private:
  PersistSeq next_seq_{1};
};

}  // namespace pawl::node
