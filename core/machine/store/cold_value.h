#pragma once
// A large value whose row is durable can be evicted. Its version then holds a cold Bytes, which responses
// carry like any other value until the node loads it. Replicas evict different values, so nothing replicated
// may depend on which ones are cold.

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "core/machine/row.h"
#include "core/machine/store/version.h"

namespace pawl::store {

struct ColdValue : Bytes::Placeholder {
  Digest digest;
  machine::StoreRowKey row;
  std::weak_ptr<LargeValue> owner;
  /// Set if this is borrowed from that cold value, which the fields above describe.
  Bytes whole{};
  std::vector<Patch> patches{};
};

/// The value must be cold.
inline const ColdValue& cold_part(const Bytes& value) {
  return static_cast<const ColdValue&>(value.placeholder());
}

/// The first `size` bytes of a version's own value, which may be cold, with the patches written over them.
/// The patches are in the order of their versions, and an earlier one covers a later one.
Bytes borrow_from(const Bytes& value, std::size_t size, std::vector<Patch> patches = {});
/// What must be loaded for a cold value.
inline const Bytes& whole_of(const Bytes& cold) {
  return cold_part(cold).whole.empty() ? cold : cold_part(cold).whole;
}

/// The same whether the value is cold or not.
Digest value_digest(const Bytes& value);
/// The same, computed only once.
Digest value_digest(LargeValue& value);
/// The memory that evicting the value frees; 0 if it is never evicted.
std::uint64_t evictable_bytes(std::string_view space, const Version& version);
/// Null unless the row is a version whose value can be evicted.
const machine::StoreRow* if_evictable(const machine::Row& row);

/// Makes the value cold. No other thread may be reading its version.
void evict(const std::shared_ptr<LargeValue>& value, machine::StoreRowKey row);
/// A copy of the row, with a cold value if it can be evicted.
machine::StoreRow evicted(machine::StoreRow row);
/// A copy of the version, with the bytes that its cold value stands for.
VersionPtr with_loaded_value(const Version& version, Bytes value);
/// Whether a row from storage has the bytes that the cold value stands for.
bool holds_value(const machine::StoreRow& row, const Bytes& cold);

bool has_cold_value(const machine::Outcome& outcome);
/// Whether some replica may have the outcome with a cold value.
bool has_large_value(const machine::Outcome& outcome);

}  // namespace pawl::store
