#pragma once
// A queue in which everything has its place: what comes goes there, mostly to the end or near it, and what
// goes, goes from the front. It lies in blocks, which are full where things come in their order and nearly so
// where they do not, and one that comes late moves two blocks at most.

#include <algorithm>
#include <cstddef>
#include <deque>
#include <iterator>
#include <type_traits>
#include <utility>
#include <vector>

namespace pawl::machine {

/// `T::key` orders them; no two are equal.
template <class T>
class SortedQueue {
  // What was taken stays where it is until its block is empty.
  static_assert(std::is_trivially_copyable_v<T>);

 public:
  using Key = decltype(T::key);

  std::size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  /// There is one.
  const T& front() const { return blocks_.front()[gone_]; }
  const T& back() const { return blocks_.back().back(); }
  void pop_front() {
    --size_;
    if (++gone_ < blocks_.front().size()) return;
    blocks_.pop_front();
    gone_ = 0;
  }

  /// Null: there is none of that key. Valid until the next change.
  const T* find(const Key& key) const {
    const Place place = lower_bound(key);
    if (place.block == blocks_.size()) return nullptr;
    const T& found = blocks_[place.block][place.at];
    return found.key == key ? &found : nullptr;
  }

  /// False: there is one of that key already.
  bool insert(const T& value) {
    if (empty() || back().key < value.key) {
      if (empty() || blocks_.back().size() == kBlockMax) begin_block();
      blocks_.back().push_back(value);
      ++size_;
      return true;
    }
    Place place = lower_bound(value.key);
    if (blocks_[place.block][place.at].key == value.key) return false;
    if (blocks_[place.block].size() == kBlockMax) place = make_room(place);
    std::vector<T>& block = blocks_[place.block];
    block.insert(block.begin() + static_cast<std::ptrdiff_t>(place.at), value);
    ++size_;
    return true;
  }

  /// Changes each, but for its key.
  template <class Change>
  void change_each(const Change& change) {
    for (std::vector<T>& block : blocks_)
      for (std::size_t at = &block == &blocks_.front() ? gone_ : 0; at < block.size(); ++at)
        change(block[at]);
  }

  /// Takes over all of `later`, whose first one lies behind the last one here. Nothing is copied.
  void append(SortedQueue&& later) {
    if (later.empty()) return;
    later.drop_gone();
    size_ += std::exchange(later.size_, 0);
    std::ranges::move(later.blocks_, std::back_inserter(blocks_));
    later.blocks_.clear();
  }

  /// For how many it has taken memory: for twice as many as there are at most, and two blocks.
  std::size_t room() const { return blocks_.size() * kBlockMax; }

  /// In their order.
  template <class Visit>
  void for_each(const Visit& visit) const {
    for (const std::vector<T>& block : blocks_)
      for (std::size_t at = &block == &blocks_.front() ? gone_ : 0; at < block.size(); ++at) visit(block[at]);
  }

 private:
  struct Place {
    std::size_t block = 0;
    std::size_t at = 0;
  };
  /// Allocators give so many bytes without rounding up.
  static constexpr std::size_t kBlockMax = (4U << 10U) / sizeof(T);

  void begin_block() {
    // The first one grows as it fills: most queues are short.
    blocks_.emplace_back().reserve(blocks_.size() > 1 ? kBlockMax : 0);
  }

  /// The first one that is not before the key.
  Place lower_bound(const Key& key) const {
    const auto is_before = [&](const std::vector<T>& block) { return block.back().key < key; };
    if (blocks_.empty() || is_before(blocks_.back())) return {blocks_.size(), 0};
    // Twice as far from the end each time: most keys are new.
    std::size_t back = 1;
    while (back < blocks_.size() && !is_before(blocks_[blocks_.size() - back])) back *= 2;
    const auto near_end = blocks_.end() - static_cast<std::ptrdiff_t>(std::min(back, blocks_.size()));
    const auto block = std::partition_point(near_end, blocks_.end(), is_before);
    if (block == blocks_.end()) return {blocks_.size(), 0};
    const auto first = block->begin() + static_cast<std::ptrdiff_t>(block == blocks_.begin() ? gone_ : 0);
    const auto found = std::ranges::lower_bound(first, block->end(), key, {}, &T::key);
    return {static_cast<std::size_t>(block - blocks_.begin()),
            static_cast<std::size_t>(found - block->begin())};
  }

  /// Makes room in a full block. Returns where the place is then.
  Place make_room(Place place) {
    if (place.block == 0 && gone_ > 0) return {0, place.at - drop_gone()};
    if (place.block + 1 == blocks_.size() || blocks_[place.block + 1].size() == kBlockMax)
      return split(place);
    // The next one takes what stands last.
    std::vector<T>& next = blocks_[place.block + 1];
    next.insert(next.begin(), blocks_[place.block].back());
    blocks_[place.block].pop_back();
    return place;
  }

  /// The second half of a full block becomes a block of its own. Of the last one only what stands behind the
  /// place, for that goes on to fill: so all others are at least half full, in whatever order things come.
  Place split(Place place) {
    const bool is_last = place.block + 1 == blocks_.size();
    const std::size_t kept = is_last ? std::max(place.at, kBlockMax / 2) : kBlockMax / 2;
    std::vector<T>& lower = blocks_[place.block];
    std::vector<T> upper;
    upper.reserve(kBlockMax);
    upper.assign(lower.begin() + static_cast<std::ptrdiff_t>(kept), lower.end());
    lower.erase(lower.begin() + static_cast<std::ptrdiff_t>(kept), lower.end());
    blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(place.block) + 1, std::move(upper));
    return place.at <= kept ? place : Place{place.block + 1, place.at - kept};
  }

  /// Of the first block; how many there were.
  std::size_t drop_gone() {
    blocks_.front().erase(blocks_.front().begin(),
                          blocks_.front().begin() + static_cast<std::ptrdiff_t>(gone_));
    return std::exchange(gone_, 0);
  }

  std::deque<std::vector<T>> blocks_;
  /// So many of the first block were taken.
  std::size_t gone_ = 0;
  std::size_t size_ = 0;
};

}  // namespace pawl::machine
