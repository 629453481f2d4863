#pragma once
// The memory that the connections of the Redis edge may hold together: unread answers, half-sent commands,
// queued transactions. Belongs to the loop's thread.

#include <cstddef>

namespace pawl::real::resp {

class Budget {
 public:
  /// One connection may hold so much as long as there is room for all,
  static constexpr std::size_t kEachMax = 32U << 20U;
  static constexpr std::size_t kAllMax = 256U << 20U;
  /// and so much whatever the others hold.
  static constexpr std::size_t kAlways = 16U << 10U;

  /// Whether who holds `bytes` may take up more.
  bool has_room(std::size_t bytes) const {
    return bytes <= kAlways || (bytes <= kEachMax && held_ < kAllMax);
  }
  /// Somebody holds `after` bytes instead of `before`.
  void change(std::size_t before, std::size_t after) { held_ = held_ - before + after; }
  std::size_t held() const { return held_; }

 private:
  std::size_t held_ = 0;
};

}  // namespace pawl::real::resp
