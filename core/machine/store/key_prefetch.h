#pragma once
// Overlaps the cache misses of the key lookups of a batch. It affects no result.

#include <array>
#include <span>
#include <utility>

#include "core/machine/store/key_table.h"

namespace pawl::store {

/// The keys must not change between the first add() and run().
class KeyPrefetch {
 public:
  static constexpr std::size_t kKeysMax = 16;

  explicit KeyPrefetch(const KeyTable& keys) : keys_(keys) {}

  /// Returns the key's hash.
  std::uint32_t add(std::string_view space, std::string_view key) {
    const std::uint32_t hash = machine::NameIndex::hash_of(key);
    lookups_.at(count_++) = {&keys_.space(space).live_keys(), hash};
    return hash;
  }
  void run() const {
    // A single lookup has nothing to overlap with.
    for (int step = 0; count_ > 1 && step < KeyIndex::kLookupSteps; ++step)
      for (const auto& [index, hash] : std::span(lookups_).first(count_)) index->prefetch(hash, step);
  }

 private:
  const KeyTable& keys_;
  std::array<std::pair<const KeyIndex*, std::uint32_t>, kKeysMax> lookups_{};
  std::size_t count_ = 0;
};

}  // namespace pawl::store
