#pragma once
// Builds a group's log from its checkpoint and the fragments that are left of a damaged journal.

#include <vector>

#include "core/raft/raft.h"
#include "core/recovery/survivor.h"
#include "core/wire/row.h"

namespace pawl::recovery {

struct SalvagedLog {
  /// It begins at the checkpoint.
  raft::Boot log;
  /// The fragments have later entries than `log`, which cannot be applied because some before them are lost.
  bool has_unusable_entries = false;
};

/// Continues the checkpoint with the newest fragment that can. `fragments` are as in journal::salvage(),
/// oldest first. Like an old copy of the directory, the result may lack acknowledged entries and have
/// uncommitted ones.
SalvagedLog salvage_log(const wire::AppliedMark& checkpoint, std::vector<raft::Boot> fragments);

/// Without its journal, only a lower bound of a checkpoint's term is known. A checkpoint is committed, so
/// this raises that term until the copy ranks above every other copy that ends no later.
void rank_salvaged(std::vector<GroupCopy>& salvaged, const std::vector<GroupCopy>& other);

}  // namespace pawl::recovery
