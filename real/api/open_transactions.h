#pragma once
// What the calls of all interactive transactions on one node share. Thread-safe.

#include <atomic>
#include <mutex>

#include "core/transactions/kept.h"

namespace pawl::real::api {

struct OpenTransactions {
  /// Set once the cluster's feature level shows that every node reads tokens in parts.
  std::atomic<bool> allows_parts = false;
  std::mutex mutex;
  /// Guarded by `mutex`.
  transactions::KeptTransactions kept;
};

}  // namespace pawl::real::api
