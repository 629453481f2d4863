#pragma once
// Versions of different keys, in key order. A search compares short prefixes that lie together, because a
// tree of pointers would take two cache misses at each level.

#include <cstdint>
#include <string_view>
#include <utility>

#include "core/machine/sequences/name_order.h"
#include "core/machine/slab.h"
#include "core/machine/store/version.h"

namespace pawl::store {

class KeyIndex {
  auto key_of() const {
    return [this](std::uint32_t slot) { return std::string_view(slots_[slot]->key); };
  }

 public:
  /// Valid until a key is added or erased.
  using Place = machine::NameOrder::Place;

  /// The place of the key, or where it would be inserted.
  Place locate(std::string_view key) const { return order_.lower_bound(key, key_of()); }
  /// Null unless the key is at that place.
  const Version* find(Place place, std::string_view key) const {
    const Version* version = place == order_.end() ? nullptr : slots_[order_[place]].get();
    return version != nullptr && version->key == key ? version : nullptr;
  }
  /// Null at the end.
  const VersionPtr* at(Place place) const { return place == order_.end() ? nullptr : &slots_[order_[place]]; }
  Place after(Place place) const { return order_.after(place); }
  /// The number of keys from `start` up to `end`, which is no bound if it is empty.
  std::size_t count(std::string_view start, std::string_view end) const {
    if (!end.empty() && end <= start) return 0;
    return order_.distance(locate(start), end.empty() ? order_.end() : locate(end));
  }

  void insert(Place place, VersionPtr version) {
    order_.insert(place, slots_.insert(std::move(version)), key_of());
  }
  /// Returns the version that was there, which has the same key.
  VersionPtr replace(Place place, VersionPtr version) {
    return std::exchange(slots_[order_[place]], std::move(version));
  }
  void erase(Place place) {
    const std::uint32_t slot = order_[place];
    order_.erase(place, key_of());
    slots_.erase(slot);
  }

 private:
  machine::Slab<VersionPtr> slots_;
  machine::NameOrder order_;
};

}  // namespace pawl::store
