#pragma once
// What a node wants durable (node::Persist), as the disk threads take it: entries are bytes already, rows not
// yet.

#include <optional>
#include <vector>

#include "core/node/effects.h"
#include "core/raft/entry.h"
#include "core/wire/entry.h"

namespace pawl::real {

struct DiskWrite {
  /// The same for the writes of all groups in one step.
  PersistSeq seq;
  /// Whether somebody waits for it.
  bool must_sync = false;
  std::optional<raft::HardState> hard;
  std::optional<raft::LogPosition> reset_to;
  std::optional<LogIndex> truncate_from;
  struct Entry {
    raft::LogPosition position;
    wire::EncodedEntry bytes;
  };
  std::vector<Entry> append;
  std::optional<raft::LogPosition> compact_to;
  std::optional<raft::Configuration> members;
  std::optional<node::RowsWrite> rows;
  std::optional<node::StateWrite> state;
  GroupId group{};
};

}  // namespace pawl::real
