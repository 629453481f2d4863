#pragma once
// A part of the replicated state on its way to a node that is behind the log. Immutable once made, shared by
// the network, the state machine and the disk.

#include <vector>

#include "core/base/digest.h"
#include "core/base/time.h"
#include "core/machine/row.h"

namespace pawl {

struct StatePart {
  /// Cluster time where the whole state stands.
  ClusterTime time;
  /// In the order in which disks give them: the head, remembered requests by their order, all else by slots.
  std::vector<machine::Row> rows;
  /// Over all rows from the first part up to the end of this one.
  Digest sum;
};

}  // namespace pawl
