#pragma once
// What is remembered under free-form keys, in the order in which it came, and found by its key: some 17 bytes
// beside each item. An `Item` has a `key` and a `record` with its `order`.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>

#include "core/machine/requests/request_key.h"
#include "core/machine/sequences/name_index.h"

namespace pawl::machine {

template <class Item>
class FreeFormQueue {
 public:
  /// Null: there is none. Valid until the next change.
  const Item* find(const FreeFormKey& key) const {
    const auto known = index_.find(hash_of(key), [&](std::uint32_t number) { return at(number).key == key; });
    if (known) return *known == NameIndex::kNone ? nullptr : &at(*known);
    const auto crowded = crowded_.find(key);
    return crowded == crowded_.end() ? nullptr : &at(crowded->second);
  }

  /// False: there is one under that key already.
  [[nodiscard]] bool insert(const Item& item) {
    if (find(item.key) != nullptr) return false;
    const auto order_of = [](const Item& it) { return it.record.order; };
    const bool is_newest = items_.empty() || order_of(items_.back()) < order_of(item);
    items_.insert(is_newest ? items_.end() : std::ranges::upper_bound(items_, order_of(item), {}, order_of),
                  item);
    is_newest&& index_.has_room() ? note(items_.size() - 1) : index_anew();
    return true;
  }

  void pop_front() {
    if (crowded_.erase(front().key) == 0) index_.erase(hash_of(front().key), first_);
    items_.pop_front();
    ++first_;
  }

  const Item& front() const { return items_.front(); }
  bool empty() const { return items_.empty(); }
  std::size_t size() const { return items_.size(); }
  auto begin() const { return items_.begin(); }
  auto end() const { return items_.end(); }

 private:
  static std::uint32_t hash_of(const FreeFormKey& key) { return static_cast<std::uint32_t>(key.low); }
  const Item& at(std::uint32_t number) const { return items_[number - first_]; }

  void note(std::size_t place) {
    const auto number = static_cast<std::uint32_t>(first_ + place);
    if (!index_.insert(hash_of(items_[place].key), number)) crowded_.emplace(items_[place].key, number);
  }
  /// The index fills with what was erased, so this comes long before numbers end.
  void index_anew() {
    index_.clear(items_.size());
    crowded_.clear();
    first_ = 0;
    for (std::size_t place = 0; place < items_.size(); ++place) note(place);
  }

  std::deque<Item> items_;
  /// Of the first item; the others count on from it.
  std::uint32_t first_ = 0;
  NameIndex index_;
  /// Those that found no room in the index.
  std::map<FreeFormKey, std::uint32_t> crowded_;
};

}  // namespace pawl::machine
