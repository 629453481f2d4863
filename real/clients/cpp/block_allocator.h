#pragma once
// Hands out the values of a sequence locally, from blocks that a background thread reserves ahead.

#include <atomic>
#include <cstdint>
#include <memory>
#include <string>

#include "real/clients/cpp/options.h"
#include "real/clients/cpp/result.h"

namespace pawl {

class Client;

/// Thread-safe. IDs are in order within one allocator only, and those that it does not hand out are gaps.
/// After a fork it belongs to the parent: in the child, next() fails.
class BlockAllocator {
 public:
  /// The sequence must exist. Nothing is reserved before the first next().
  BlockAllocator(const Client& client, std::string sequence, std::int32_t block_size = 10'000);
  ~BlockAllocator();

  /// Blocks only if no ID is reserved. Exhausted after the sequence's last value.
  ClientResult<std::int64_t> next() {
    if (std::int64_t id = 0; try_take(id)) return id;
    return next({});
  }
  /// Uses the timeout and the stop token.
  ClientResult<std::int64_t> next(const CallOptions& options);

 private:
  class Supply;
  class ForkGuard;

  bool try_take(std::int64_t& id) {
    std::uint64_t index = taken_.load();
    while (index < available_.load()) {
      id = static_cast<std::int64_t>(base_.load() + index * increment_.load());
      if (taken_.compare_exchange_weak(index, index + 1)) return true;
    }
    return false;
  }

  // The n-th ID is base_ + n * increment_, modulo 2^64. Both change only while taken_ equals available_, and
  // the two counters only grow, so a successful exchange proves that the ID came from the right block.
  alignas(64) std::atomic<std::uint64_t> taken_ = 0;
  std::atomic<std::uint64_t> available_ = 0;
  std::atomic<std::uint64_t> base_ = 0;
  std::atomic<std::uint64_t> increment_ = 0;
  bool is_inherited_ = false;
  std::unique_ptr<Supply> supply_;
};

}  // namespace pawl
