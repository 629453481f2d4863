#include "real/host/limit_usage.h"

#include <algorithm>
#include <cstdint>
#include <utility>

namespace pawl::real {

std::vector<Fill> limit_usage(const node::Node& node, const node::Options& options) {
  node::Resources used;
  // This limit applies to each group, so the fullest group counts.
  std::uint64_t free_form_keys = 0;
  for (GroupId id; id.value < node.group_count(); id = id.next()) {
    used += node.group(id).usage();
    free_form_keys = std::max(free_form_keys, node.group(id).machine().answered().free_form_count());
  }
  used.sequence_bytes -= node.cache().overflow();
  const node::Resources limits = node::limits_in(options);
  return {{"waiting_requests", used.waiting_requests, limits.waiting_requests},
          {"waiting_bytes", used.waiting_bytes, limits.waiting_bytes},
          {"log_entries", used.log_entries, limits.log_entries},
          {"sequence_bytes", used.sequence_bytes, limits.sequence_bytes},
          {"lock_bytes", used.lock_bytes, limits.lock_bytes},
          {"remembered_keys", used.timed_keys, limits.timed_keys},
          {"free_form_keys", free_form_keys, options.retention.free_form_max},
          {"log_bytes", used.log_bytes, limits.log_bytes},
          {"history_bytes", used.history_bytes, limits.history_bytes},
          {"ephemeral_bytes", used.ephemeral_bytes, limits.ephemeral_bytes}};
}

void RetentionWatch::check(const node::Node& node, Duration retention, Instant now, const Log& log) {
  if (now < check_at_) return;
  check_at_ = now + seconds(1);
  std::uint64_t evictions = 0;
  for (GroupId id; id.value < node.group_count(); id = id.next())
    evictions += node.group(id).machine().answered().eviction_count();
  // A group counts from zero again after it installs a snapshot.
  const std::uint64_t before = std::exchange(evictions_, evictions);
  if (evictions <= before) return;
  check_at_ = now + seconds(60);
  log.warn(
      "idempotency records evicted before their retention time: the limit is reached, so late retries fail "
      "with key-expired; raise --remembered-keys evicted={} retention_s={}",
      evictions - before, retention.ns / seconds(1).ns);
}

}  // namespace pawl::real
