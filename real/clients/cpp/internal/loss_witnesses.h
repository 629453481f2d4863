#pragma once
// Notes which scoped locks have made a call fail, so that the application knows of their loss. Thread-safe.

#include <atomic>
#include <mutex>
#include <optional>
#include <stop_token>
#include <vector>

#include "core/machine/locks/operations.h"
#include "real/clients/cpp/result.h"

namespace pawl::client {

struct LossWitness {
  machine::Guard guard;
  std::stop_token lost;
  std::atomic<bool> has_seen = false;
};

class LossWitnesses {
 public:
  void add(LossWitness& witness) {
    const std::lock_guard lock(mutex_);
    witnesses_.push_back(&witness);
  }

  void remove(const LossWitness& witness) {
    const std::lock_guard lock(mutex_);
    std::erase(witnesses_, &witness);
  }

  /// A call with this guard and stop token has failed.
  void note(const ClientError& error, const std::optional<machine::Guard>& guard,
            const std::stop_token& stop) {
    // A key's session can cause Fenced too, but the message then names another lock.
    const bool is_refused =
        guard && error.code == ErrorCode::Fenced && error.message.contains("lock " + guard->lock + " is ");
    if (!is_refused && !error.cancelled) return;
    const std::lock_guard lock(mutex_);
    for (LossWitness* it : witnesses_)
      if (is_refused ? it->guard == *guard : it->lost == stop) it->has_seen = true;
  }

 private:
  std::mutex mutex_;
  std::vector<LossWitness*> witnesses_;
};

}  // namespace pawl::client
