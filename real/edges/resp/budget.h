#pragma once
// The memory that the connections of the Redis edge may hold together: unread answers, half-sent commands,
// queued transactions. Belongs to the loop's thread.

#include <cstddef>

namespace pawl::real::resp {

class Budget {
 public:
  /// One connection may hold so much whatever the others hold,
  static constexpr std::size_t kAlways = 16U << 10U;
  /// and `each_max` as long as all together hold less than `all_max`.
  Budget(std::size_t each_max, std::size_t all_max) : each_max_(each_max), all_max_(all_max) {}

  /// Whether who holds `bytes` may take up more.
  bool has_room(std::size_t bytes) const {
    return bytes <= kAlways || (bytes <= each_max_ && held_ < all_max_);
  }
  std::size_t each_max() const { return each_max_; }
  std::size_t all_max() const { return all_max_; }
  /// Somebody holds `after` bytes instead of `before`.
  void change(std::size_t before, std::size_t after) { held_ = held_ - before + after; }
  std::size_t held() const { return held_; }

 private:
  std::size_t each_max_;
  std::size_t all_max_;
  std::size_t held_ = 0;
};

}  // namespace pawl::real::resp
