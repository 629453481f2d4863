#pragma once
// Versions of different keys, in key order. A search compares short prefixes that lie together, because a
// tree of pointers would take two cache misses at each level. Single keys of a large index are found by hash.

#include <cstdint>
#include <string_view>

#include "core/base/foresee.h"
#include "core/machine/sequences/name_index.h"
#include "core/machine/sequences/name_order.h"
#include "core/machine/slab.h"
#include "core/machine/store/version.h"

namespace pawl::store {

/// Asks for the memory of the version's numbers and of a short key and value. Null is allowed.
inline void prefetch_version(const Version* version) {
  if (version == nullptr) return;
  foresee(version);
  foresee(reinterpret_cast<const char*>(version) + 64);
}

class KeyIndex {
  auto key_of() const {
    return [this](std::uint32_t slot) { return slots_[slot].version->key(); };
  }

 public:
  /// Valid until a key is added or erased.
  using Place = machine::NameOrder::Place;

  /// The place of the key, or where it would be inserted.
  Place locate(std::string_view key) const { return order_.lower_bound(key, key_of()); }
  /// Null at the end.
  const VersionPtr* at(Place place) const {
    return place == order_.end() ? nullptr : &slots_[order_[place]].version;
  }
  Place after(Place place) const { return order_.after(place); }
  /// The number of keys from `start` up to `end`, which is no bound if it is empty.
  std::size_t count(std::string_view start, std::string_view end) const {
    if (!end.empty() && end <= start) return 0;
    return order_.distance(locate(start), end.empty() ? order_.end() : locate(end));
  }

  /// Null if the key is not here.
  const Version* find(std::string_view key) const;
  /// The version's key is not here yet.
  void insert(VersionPtr version);
  /// As find(), for replacing the version by another of the same key. Valid until a key is added or erased.
  VersionPtr* find_to_replace(std::string_view key);
  /// The key is here. Returns the version that it had.
  VersionPtr erase(std::string_view key);

  /// A lookup follows this many pointers. Prefetching each step for several keys overlaps their cache misses.
  static constexpr int kLookupSteps = 3;
  void prefetch(std::uint32_t hash, int step) const;

 private:
  struct Slot {
    VersionPtr version;
    std::uint32_t hash = 0;
  };

  /// Most spaces are small, and a hash table would double their memory.
  bool is_hashed() const { return slots_.end() > 16; }
  std::uint32_t slot_of(std::string_view key) const;
  void rehash();

  machine::Slab<Slot> slots_;
  machine::NameOrder order_;
  machine::NameIndex hashes_;
};

}  // namespace pawl::store
