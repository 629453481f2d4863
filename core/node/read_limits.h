#pragma once
// A Redis MGET of 2 MiB is larger as a transaction. That is harmless as long as it stays out of the log.

#include "core/base/limits.h"
#include "core/machine/commit/operations.h"
#include "core/node/ask.h"

namespace pawl::node {

/// For a request that is not about to be logged as a whole. A limit below the log's stays as it is.
inline machine::RequestLimits limits_outside_log(const Ask& content, machine::RequestLimits limits) {
  constexpr std::uint64_t kStepOverheadBytes = 512U << 10U;
  const auto* request = std::get_if<machine::Request>(&content);
  if (request != nullptr && limits.transaction_bytes_max == kTransactionBytesMax &&
      std::holds_alternative<machine::Transaction>(request->operation) && commit::only_reads(*request))
    limits.transaction_bytes_max += kStepOverheadBytes;
  return limits;
}

}  // namespace pawl::node
