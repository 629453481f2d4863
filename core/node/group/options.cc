#include "core/node/group/options.h"

namespace pawl::node {

Resources limits_in(const Options& options) {
  return {.waiting_requests = options.waiting_count_max,
          .waiting_bytes = options.waiting_bytes_max,
          .sequence_bytes = options.quota.sequence_bytes,
          .lock_bytes = options.quota.lock_bytes,
          .timed_keys = options.retention.timed_max,
          .log_entries = options.raft.log_entries_max,
          .log_bytes = options.raft.log_bytes_max,
          .history_bytes = options.retention.history_bytes,
          .ephemeral_bytes = options.ephemeral_bytes_max,
          .ephemeral_history_bytes =
              options.ephemeral_history_bytes_max.value_or(options.ephemeral_bytes_max / 8),
          .recent_history_bytes = options.recent_history_bytes_max};
}

void set_limits_in(Options& options, const Resources& limits) {
  options.waiting_count_max = limits.waiting_requests;
  options.waiting_bytes_max = limits.waiting_bytes;
  options.quota = {.sequence_bytes = limits.sequence_bytes, .lock_bytes = limits.lock_bytes};
  options.retention.timed_max = limits.timed_keys;
  options.raft.log_entries_max = limits.log_entries;
  options.raft.log_bytes_max = limits.log_bytes;
  options.retention.history_bytes = limits.history_bytes;
  options.ephemeral_bytes_max = limits.ephemeral_bytes;
  options.ephemeral_history_bytes_max = limits.ephemeral_history_bytes;
  options.recent_history_bytes_max = limits.recent_history_bytes;
}

}  // namespace pawl::node
