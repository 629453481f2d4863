#pragma once
// When the next part of a state is read for a member that is behind the log. Unchecked, a state travels as
// fast as a core can take it in and a disk can write it, and clients wait behind both. So beside clients the
// parts of all groups keep to one rate together. Where nobody is served nobody is spared, and they go at
// once.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <optional>

#include "core/base/time.h"
#include "core/node/effects.h"

namespace pawl::real {

class StateRate {
 public:
  /// Who was served so long ago may be about to ask again.
  static constexpr Duration kClientsStay = seconds(1);

  /// 0: no limit.
  explicit StateRate(std::uint64_t bytes_per_second) : bytes_per_second_(bytes_per_second) {}

  void served(Instant now) { clients_until_ = now + kClientsStay; }

  /// False: it is to be read at once. So is each first part, which is all of most states.
  bool hold(const node::ReadRows& wanted, Instant now) {
    // It was for a try that is over, and the disk reads the parts of one try in their order.
    std::erase_if(held_,
                  [&](const auto& it) { return it.group == wanted.group && it.reader == wanted.reader; });
    if (bytes_per_second_ == 0 || wanted.part == 0 || now >= clients_until_) return false;
    held_.push_back(wanted);
    return true;
  }

  std::optional<node::ReadRows> take_due(Instant now) {
    if (now < wake_at()) return std::nullopt;
    const node::ReadRows due = held_.front();
    held_.pop_front();
    delay_for(due.bytes, now);
    return due;
  }

  /// A chunk that ends with a large value exceeded the requested size by `bytes`. Chunks that were not held
  /// count too, so the debt is bounded.
  void charge(std::uint64_t bytes, Instant now) {
    if (bytes_per_second_ != 0 && next_at_ < now + kDebtMax) delay_for(bytes, now);
  }

  Instant wake_at() const { return held_.empty() ? kNever : next_at_; }

 private:
  /// A loop wakes late, and makes up for so much.
  static constexpr Duration kLateMax = milliseconds(1);
  static constexpr Duration kDebtMax = milliseconds(200);

  void delay_for(std::uint64_t bytes, Instant now) {
    const auto micros = static_cast<std::int64_t>(bytes * 1'000'000 / bytes_per_second_);
    next_at_ = std::max(next_at_, now - kLateMax) + microseconds(micros);
  }

  std::uint64_t bytes_per_second_;
  std::deque<node::ReadRows> held_;
  Instant next_at_;
  Instant clients_until_;
};

}  // namespace pawl::real
