#pragma once
// Lets the offline tools apply log entries without holding all values in memory.

#include <optional>
#include <span>
#include <vector>

#include "core/base/bytes.h"
#include "core/machine/state_machine.h"
#include "core/recovery/group_state.h"

namespace pawl::recovery {

/// Where the host keeps cold values (core/machine/store/cold_value.h). It reports its own failures.
class ValueStore {
 public:
  virtual ~ValueStore() = default;
  /// True if load() can now return the value, and it should leave memory.
  virtual bool set_aside(const Bytes& value) = 0;
  virtual std::optional<Bytes> load(const Bytes& cold) = 0;
};

/// Applies one entry. It loads the cold values that the entry reads, and sets aside those that it writes.
Result<std::vector<machine::Outcome>> apply_entry(machine::StateMachine& machine,
                                                  const machine::ApplyContext& context,
                                                  const machine::RequestBatch& requests, ValueStore& values);

}  // namespace pawl::recovery
