#pragma once
// A key's value can be far larger than the request that wrote it, or than a snapshot chunk is meant to be.

#include <cstdint>
#include <variant>

#include "core/machine/row.h"
#include "core/machine/store/version.h"

namespace pawl::real {

/// 0 unless the row is a version of a key.
inline std::uint64_t value_bytes(const machine::Row& row) {
  const auto* stored = std::get_if<machine::StoreRow>(&row);
  return stored != nullptr && stored->version ? stored->version->stored_size() : 0;
}

}  // namespace pawl::real
