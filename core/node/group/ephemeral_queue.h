#pragma once
// Reads and writes of ephemeral keys that a leader has admitted and not yet executed, in order of arrival.

#include <cstdint>
#include <list>
#include <utility>

#include "core/node/ask.h"
#include "core/node/group/waiting.h"

namespace pawl::node {

class EphemeralQueue {
 public:
  struct Call {
    Waiter waiter;
    Ask content;
    std::uint64_t bytes = 0;
  };

  void add(Call call) {
    bytes_ += call.bytes;
    calls_.push_back(std::move(call));
  }
  /// The read barrier of the next `count` calls is confirmed.
  void confirm(std::uint64_t count) { confirmed_ += count; }
  bool has_confirmed() const { return confirmed_ > 0; }

  const Call& front() const { return calls_.front(); }
  Call take() {
    Call call = std::move(calls_.front());
    calls_.pop_front();
    bytes_ -= call.bytes;
    if (confirmed_ > 0) --confirmed_;
    return call;
  }

  std::uint64_t count() const { return calls_.size(); }
  std::uint64_t bytes() const { return bytes_; }

 private:
  /// Unlike a deque, an empty list allocates nothing, and most groups never use it.
  std::list<Call> calls_;
  std::uint64_t confirmed_ = 0;
  std::uint64_t bytes_ = 0;
};

}  // namespace pawl::node
