#pragma once
// What a restored cluster may have given to clients. The operator needs it if another cluster is kept
// instead.

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/state_machine.h"

namespace pawl::recovery {

struct Issued {
  /// Adds a group. `first` is group 0, which has the suspensions.
  void add(const machine::StateMachine& group, const machine::StateMachine& first);

  /// Locks are not suspended.
  bool grants_locks = false;
  /// No fencing token is higher.
  std::uint64_t highest_token = 0;
  /// No revision of a key is higher.
  std::uint64_t highest_revision = 0;
  /// Sequences that are not suspended, and the names and last values of the first few.
  std::uint64_t running_sequences = 0;
  std::vector<std::pair<std::string, std::int64_t>> last_values;
};

}  // namespace pawl::recovery
