#pragma once
// The rows of a state as they come back from the disk. There may be millions: sequences and what is
// remembered of requests are put into the very tables that the state machine keeps.

#include <vector>

#include "core/machine/operation.h"
#include "core/machine/requests/request_table.h"
#include "core/machine/row.h"
#include "core/machine/sequences/stored_sequences.h"

namespace pawl::machine {

struct StoredState {
  MachineHead head;
  StoredSequences sequences{};
  std::vector<Lock> locks{};
  RequestTable requests{};
  std::vector<Root> roots{};
  std::vector<StoreRow> store{};
  bool operator==(const StoredState&) const = default;

  /// Adds one row; rows may come in any order.
  void add(Row row);
  void add(const RememberedNumbers& row);
  /// Adds all rows of another part. At most one of the two has the head.
  void add(StoredState&& part);
};

}  // namespace pawl::machine
