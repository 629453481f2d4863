#pragma once
// Decides which large values stay in memory, for all groups of a node, by the CLOCK algorithm. It knows only
// values whose rows are durable. A deleted value is freed at once, but counts until its turn comes.

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "core/base/ids.h"
#include "core/machine/store/boxes.h"

namespace pawl::node {

/// A cache size at which nothing is evicted.
inline constexpr std::uint64_t kUnlimitedCache = UINT64_MAX;

struct CachedValue {
  std::weak_ptr<store::LargeValue> value;
  machine::StoreRowKey row;
  std::uint64_t size = 0;
};

class ValueCache {
 public:
  ValueCache(std::uint64_t capacity, std::uint64_t groups) : capacity_(capacity), evictable_(groups) {}

  void add(CachedValue value);
  /// Evicts part of the excess, so that a step stays short. Returns whether some is left.
  [[nodiscard]] bool trim();
  std::uint64_t bytes() const { return bytes_; }

  /// Records a group's StoreUsage::evictable_bytes.
  void set_evictable(GroupId group, std::uint64_t bytes);
  /// The part of all values that cannot fit. It takes no memory, so the quota grows by as much.
  std::uint64_t overflow() const { return total_evictable_ > capacity_ ? total_evictable_ - capacity_ : 0; }

 private:
  std::uint64_t capacity_;
  std::uint64_t bytes_ = 0;
  std::deque<CachedValue> values_;
  std::vector<std::uint64_t> evictable_;
  std::uint64_t total_evictable_ = 0;
};

}  // namespace pawl::node
