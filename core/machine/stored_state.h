#pragma once
// The rows of a state as they come back from the disk. There may be millions: what is remembered of requests
// is put into the very table that the state machine keeps, and the others are moved from here.

#include <deque>
#include <vector>

#include "core/machine/operation.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/row.h"

namespace pawl::machine {

struct StoredState {
  MachineHead head;
  /// Their memory is given back as they are taken.
  std::deque<Sequence> sequences;
  std::vector<Lock> locks{};
  RequestTable requests{};
  std::vector<Root> roots{};
  bool operator==(const StoredState&) const = default;

  /// Adds one row; rows may come in any order.
  void add(Row row);
  void add(const RememberedNumbers& row);
  /// Adds all rows of another part, which has no head.
  void add(StoredState&& part);
};

}  // namespace pawl::machine
