#include "real/host/node_options.h"

#include "core/node/placement.h"
#include "real/base/random_choices.h"

namespace pawl::real {

node::Options node_options(const identity::Membership& membership, const Numbers& numbers) {
  constexpr std::uint64_t kMegabyte = 1U << 20U;
  node::Options options;
  options.raft.self = membership.own_member();
  options.raft.members = membership.founders();
  options.stored_nodes = identity::nodes_in(membership.known().addresses);
  // Nobody asks for what every member has; an entry may hold a megabyte.
  options.raft.compaction_keep = 64;
  // About a thousand requests: so many changes leave at once, in a millisecond.
  options.rows_bytes = 128U << 10U;
  options.raft.election_timeout = milliseconds(numbers.election_ms);
  options.raft.heartbeat_interval = milliseconds(numbers.heartbeat_ms);
  options.raft.log_entries_max = numbers.log_entries;
  options.raft.log_bytes_max = numbers.log_mb * kMegabyte;
  options.lease_checkpoint_interval = seconds(1);
  options.forward_timeout = milliseconds(numbers.forward_ms);
  options.large_cluster_replicas = node::kLargeClusterReplicas;
  options.follow_requests = numbers.follow_requests;
  options.range_bytes = numbers.range_mb * kMegabyte;
  options.follow_for = seconds(numbers.follow_seconds);
  options.waiting_count_max = numbers.waiting_requests;
  options.waiting_bytes_max = numbers.waiting_mb * kMegabyte;
  options.ephemeral_bytes_max = numbers.ephemeral_mb * kMegabyte;
  options.retention = {.time = seconds(numbers.remembered_seconds),
                       .timed_max = numbers.remembered_keys,
                       .free_form_max = numbers.free_keys_per_group(membership.known().groups),
                       .answer_bytes_max = numbers.remembered_answer_bytes,
                       .history_time = seconds(numbers.history_seconds),
                       .history_bytes = numbers.history_mb * kMegabyte};
  options.quota = {.sequence_bytes = numbers.quota_mb * kMegabyte,
                   .lock_bytes = numbers.quota_mb * kMegabyte / 4};
  options.disk.room_warned_bytes = numbers.disk_warning_mb * kMegabyte;
  options.disk.patience = milliseconds(numbers.disk_patience_ms);
  options.life = RandomChoices::fresh();
  return options;
}

}  // namespace pawl::real
