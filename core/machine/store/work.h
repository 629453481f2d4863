#pragma once
// Counts the keys that requests visit. The count depends only on the replicated state, so every replica stops
// a request at the same key.

#include <algorithm>
#include <cstdint>
#include <utility>

#include "core/base/error.h"

namespace pawl::store {

class Work {
 public:
  /// Limits the further work while it exists.
  class Budget {
   public:
    Budget(Work& work, std::uint64_t visits)
        : work_(work),
          outer_(std::exchange(work.limit_, work.done_ + std::min(visits, UINT64_MAX - work.done_))) {}
    Budget(const Budget&) = delete;
    Budget& operator=(const Budget&) = delete;
    ~Budget() { work_.limit_ = outer_; }

   private:
    Work& work_;
    std::uint64_t outer_;
  };

  /// False once the budget is exceeded. The caller then stops, and its result is void.
  bool charge(std::uint64_t visits = 1) { return (done_ += visits) <= limit_; }
  bool can_afford(std::uint64_t visits) const { return done_ + visits <= limit_; }
  bool is_exhausted() const { return done_ > limit_; }
  /// Includes reads, so only differences mean the same on all replicas.
  std::uint64_t done() const { return done_; }

 private:
  std::uint64_t done_ = 0;
  std::uint64_t limit_ = UINT64_MAX;
};

inline Error too_much_work() {
  return {ErrorCode::Exhausted,
          "nothing was changed: the request visits too many keys in one group; use fewer or smaller ranges"};
}

}  // namespace pawl::store
