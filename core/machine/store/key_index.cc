#include "core/machine/store/key_index.h"

#include <utility>

#include "core/base/check.h"

namespace pawl::store {

using machine::NameIndex;

std::uint32_t KeyIndex::slot_of(std::string_view key) const {
  const auto has_key = [&](std::uint32_t slot) { return slots_[slot].version->key() == key; };
  if (is_hashed())
    if (const auto slot = hashes_.find(NameIndex::hash_of(key), has_key)) return *slot;
  const Place place = locate(key);
  return place != order_.end() && has_key(order_[place]) ? order_[place] : NameIndex::kNone;
}

const Version* KeyIndex::find(std::string_view key) const {
  const std::uint32_t slot = slot_of(key);
  return slot == NameIndex::kNone ? nullptr : slots_[slot].version.get();
}

void KeyIndex::insert(VersionPtr version) {
  const Place place = locate(version->key());
  const std::uint32_t hash = NameIndex::hash_of(version->key());
  const std::uint32_t slot = slots_.insert({std::move(version), hash});
  order_.insert(place, slot, key_of());
  if (hashes_.has_room())
    hashes_.insert(hash, slot);
  else if (is_hashed())
    rehash();
}

void KeyIndex::rehash() {
  // Sized for the free slots too, so that the next visit of all slots is as many insertions away.
  hashes_.clear(slots_.end());
  for (std::uint32_t slot = 0; slot < slots_.end(); ++slot)
    if (slots_[slot].version) hashes_.insert(slots_[slot].hash, slot);
}

VersionPtr* KeyIndex::find_to_replace(std::string_view key) {
  const std::uint32_t slot = slot_of(key);
  return slot == NameIndex::kNone ? nullptr : &slots_[slot].version;
}

VersionPtr KeyIndex::erase(std::string_view key) {
  const Place place = locate(key);
  PAWL_CHECK(place != order_.end() && (*at(place))->key() == key);
  const std::uint32_t slot = order_[place];
  VersionPtr version = slots_[slot].version;
  hashes_.erase(slots_[slot].hash, slot);
  order_.erase(place, key_of());
  slots_.erase(slot);
  return version;
}

void KeyIndex::prefetch(std::uint32_t hash, int step) const {
  if (step == 0) return hashes_.foresee(hash);
  const auto slot = hashes_.find(hash, [](std::uint32_t) { return true; }).value_or(NameIndex::kNone);
  if (slot == NameIndex::kNone) return;
  if (step == 1) return foresee(&slots_[slot]);
  prefetch_version(slots_[slot].version.get());
}

}  // namespace pawl::store
