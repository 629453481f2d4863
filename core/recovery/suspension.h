#pragma once
// What a restored cluster refuses until `pawl resume`. Each suspension is a key, so it is replicated and
// durable.

#include <array>
#include <charconv>
#include <cstdint>
#include <string_view>

#include "core/base/error.h"
#include "core/machine/sequences/sequence.h"

namespace pawl::recovery {

/// The number gives the name slot 0, so the space is in group 0, which every node replicates.
inline constexpr const char* kSuspensionSpace = "pawl.restore.68356";

inline constexpr const char* kNewSequences = "new-sequences";
inline constexpr const char* kNewSpaces = "new-spaces";
inline constexpr const char* kLockGrants = "locks";
inline constexpr const char* kSequentialKeys = "sequential-keys";
inline constexpr const char* kStreamAppends = "streams";
/// Those that end when their key is deleted.
inline constexpr std::array kSuspensions{kNewSequences, kNewSpaces, kLockGrants, kSequentialKeys,
                                         kStreamAppends};

/// A suspended sequence stands at its end, and its initial value is its last known value. Its revision tells
/// it from an exhausted one: that is the **mark**, which this key holds in decimal.
inline constexpr const char* kKnownSequences = "sequences";

/// After a restore from an archive, this key has the time up to which the archive was complete, in RFC 3339.
/// It suspends nothing.
inline constexpr const char* kArchiveEnd = "archive-end";

/// 0 if the value is no mark.
inline std::uint64_t parse_mark(std::string_view value) {
  std::uint64_t mark = 0;
  std::from_chars(value.data(), value.data() + value.size(), mark);
  return mark;
}

inline bool is_suspended(const machine::Sequence& sequence, std::uint64_t mark) {
  return mark != 0 && sequence.revision == mark &&
         machine::values_left(sequence.parameters, sequence.current) == 0;
}

/// Suspensions have no error code of their own.
inline bool is_suspension(const Error& error) { return error.detail.contains("suspended after a restore"); }

}  // namespace pawl::recovery
