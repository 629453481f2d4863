#pragma once
// Sequential keys. Each prefix has a counter in kKeyCounters, in the group of the prefix's own partition key.

#include <string>

#include "core/machine/store/writer.h"
#include "core/machine/validate.h"

namespace pawl::store {

machine::Valid validate_sequential(const SetKeyRequest& set);
/// The prefix's key in kKeyCounters.
inline std::string counter_key(const SetKeyRequest& set) { return set.space + '\0' + set.key; }
/// Advances the counter and returns the complete key.
std::string take_sequential_key(Writer& writer, const SetKeyRequest& set);

/// Deletes the counters whose keys lie in the range. False, and nothing is deleted, if that exceeds the
/// budget.
[[nodiscard]] bool delete_counters(Writer& writer, const KeyRange& range);

// If the key may belong to another group than its counter, the coordinator runs these two halves.
SetKeyRequest numbering_half(const SetKeyRequest& set);
SetKeyRequest writing_half(SetKeyRequest set, std::string key);

}  // namespace pawl::store
