#pragma once
// A large value whose row is durable can be evicted. Its version then holds a cold Bytes, which responses
// carry like any other value until the node loads it. Replicas evict different values, so nothing replicated
// may depend on which ones are cold.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>

#include "core/machine/row.h"
#include "core/machine/store/version.h"

namespace pawl::store {

/// Such values always stay in memory. Digests and idempotency records depend on this number.
inline constexpr std::size_t kSmallValueBytesMax = 256;

struct ColdValue : Bytes::Placeholder {
  Digest digest;
  machine::StoreRowKey row;
  std::weak_ptr<const Version> owner;
  /// Set if this stands for the start of that cold value, which the other fields describe.
  Bytes whole{};
};

/// The value must be cold.
inline const ColdValue& cold_part(const Bytes& value) {
  return static_cast<const ColdValue&>(value.placeholder());
}

/// The first `size` bytes of the value, which may be cold.
Bytes start_of(const Bytes& value, std::size_t size);
/// What must be loaded for a cold value.
inline const Bytes& whole_of(const Bytes& cold) {
  return cold_part(cold).whole.empty() ? cold : cold_part(cold).whole;
}

/// The same whether the value is cold or not.
Digest value_digest(const Bytes& value);
/// The memory that evicting the value frees; 0 if it is never evicted.
std::uint64_t evictable_bytes(std::string_view space, const Version& version);
/// Null unless the row is a version whose value can be evicted.
const machine::StoreRow* if_evictable(const machine::Row& row);

/// Makes the version's value cold. No other thread may be reading the version.
void evict(const VersionPtr& version, machine::StoreRowKey row);
/// A copy of the row, with a cold value if it can be evicted.
machine::StoreRow evicted(machine::StoreRow row);
/// Whether a row from storage has the bytes that the cold value stands for.
bool holds_value(const machine::StoreRow& row, const Bytes& cold);

bool has_cold_value(const machine::Outcome& outcome);
/// Whether some replica may have the outcome with a cold value.
bool has_large_value(const machine::Outcome& outcome);

}  // namespace pawl::store
