#pragma once
// What the calls of all interactive transactions on one node share. Thread-safe.

#include <mutex>

#include "core/transactions/kept.h"

namespace pawl::real::api {

struct OpenTransactions {
  std::mutex mutex;
  /// Guarded by `mutex`.
  transactions::KeptTransactions kept;
};

}  // namespace pawl::real::api
