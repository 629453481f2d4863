#pragma once
// What is remembered under free-form keys, in the order in which it came, and found by its key: 7 to 16 bytes
// beside each item. An `Item` has a `key` and a `record` with its `order`.
//
// Items are numbered as they come, and an open hash table holds the numbers. Nothing is ever taken out of
// that: numbers before the first item's are passed over, and it is made anew when it has filled. Keys that
// were chosen to collide go into a tree, and cost what that costs.

#include <algorithm>
#include <bit>
#include <cstdint>
#include <deque>
#include <map>
#include <utility>
#include <vector>

#include "core/base/foresee.h"
#include "core/machine/requests/request_key.h"

namespace pawl::machine {

template <class Item>
class FreeFormQueue {
 public:
  /// Null: there is none. Valid until the next change.
  const Item* find(const FreeFormKey& key) const {
    for (std::size_t look = 0; look < kLooks && !cells_.empty(); ++look) {
      const std::uint32_t cell = cells_[place_of(key, look)];
      if (cell == kEmpty) return nullptr;
      const std::uint32_t number = cell & mask();
      if (cell == cell_of(key, number) && number >= first_ && (*this)[number - first_].key == key)
        return &(*this)[number - first_];
    }
    const auto crowded = crowded_.find(key);
    return crowded == crowded_.end() ? nullptr : &(*this)[crowded->second - first_];
  }

  /// False: there is one under that key already.
  [[nodiscard]] bool insert(const Item& item) {
    if (find(item.key) != nullptr) return false;
    // The first block grows as it fills: most queues are short.
    if (blocks_.empty() || blocks_.back().size() == kBlock)
      blocks_.emplace_back().reserve(blocks_.size() > 1 ? kBlock : 0);
    blocks_.back().push_back(item);
    std::size_t at = size_++;
    for (; at > 0 && item.record.order < (*this)[at - 1].record.order; --at)
      std::swap(item_at(at - 1), item_at(at));
    const bool has_room = 8 * (first_ + size_) <= 5 * cells_.size();
    if (at + 1 == size_ && has_room) {
      note(at);
    } else {
      index_anew();
    }
    return true;
  }

  void pop_front() {
    crowded_.erase(front().key);
    ++first_;
    --size_;
    if (++gone_ < blocks_.front().size()) return;
    blocks_.pop_front();
    gone_ = 0;
  }

  const Item& operator[](std::size_t at) const {
    return blocks_[(gone_ + at) / kBlock][(gone_ + at) % kBlock];
  }
  const Item& front() const { return (*this)[0]; }
  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }

 private:
  /// Allocators give so many bytes without rounding up.
  static constexpr std::size_t kBlock = (4U << 10U) / sizeof(Item);
  static constexpr std::size_t kLooks = 16;
  static constexpr std::size_t kCellsLeast = 64;
  static constexpr std::uint32_t kEmpty = UINT32_MAX;

  Item& item_at(std::size_t at) { return blocks_[(gone_ + at) / kBlock][(gone_ + at) % kBlock]; }
  std::uint32_t mask() const { return static_cast<std::uint32_t>(cells_.size() - 1); }
  std::size_t place_of(const FreeFormKey& key, std::size_t look) const { return (key.low + look) & mask(); }
  /// There are fewer numbers than cells. The bits that are left hold some of the key, so that hardly any
  /// other item is looked at.
  std::uint32_t cell_of(const FreeFormKey& key, std::uint32_t number) const {
    return (static_cast<std::uint32_t>(key.low) & ~mask()) | number;
  }

  void note(std::size_t at) {
    const FreeFormKey& key = (*this)[at].key;
    const auto number = static_cast<std::uint32_t>(first_ + at);
    for (std::size_t look = 0; look < kLooks; ++look) {
      std::uint32_t& cell = cells_[place_of(key, look)];
      if (cell != kEmpty) continue;
      cell = cell_of(key, number);
      return;
    }
    crowded_.emplace(key, number);
  }
  void index_anew() {
    constexpr std::size_t kForeseen = 16;
    cells_.assign(std::bit_ceil(std::max(kCellsLeast, 2 * size_)), kEmpty);
    crowded_.clear();
    first_ = 0;
    for (std::size_t at = 0; at < size_; ++at) {
      if (at + kForeseen < size_) foresee(&cells_[place_of((*this)[at + kForeseen].key, 0)]);
      note(at);
    }
  }

  /// All but the last are full.
  std::deque<std::vector<Item>> blocks_;
  /// So many of the first block were taken.
  std::size_t gone_ = 0;
  std::size_t size_ = 0;
  /// The number of the first item; the others count on from it.
  std::size_t first_ = 0;
  std::vector<std::uint32_t> cells_;
  /// Those that found no cell.
  std::map<FreeFormKey, std::uint32_t> crowded_;
};

}  // namespace pawl::machine
