#include "real/edges/etcd/port/metrics.h"

#include <fmt/format.h>

#include <algorithm>

#include "real/base/store_limits.h"
#include "real/edges/etcd/cluster.h"
#include "real/edges/http/pages.h"

namespace pawl::real::etcd {

std::string etcd_metrics(const NodeStatus& status, const Meter& meter) {
  std::string text;
  const auto add = [&](std::string_view name, std::string_view type, std::string_view help,
                       std::uint64_t value) {
    text += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n{0} {3}\n", name, help, type, value);
  };
  const GroupStatus group = space_group(status);
  add("etcd_server_has_leader", "gauge",
      "1 if this node knows a leader of the etcd space's group, otherwise 0.",
      group.leader != kNobody ? 1 : 0);
  add("etcd_server_is_leader", "gauge", "1 if this node leads the etcd space's group, otherwise 0.",
      group.leader == status.self ? 1 : 0);
  add("etcd_server_leader_changes_seen_total", "counter", "Elections in the etcd space's group.",
      group.term.value);
  add("etcd_server_proposals_failed_total", "counter",
      "Requests of this node's clients with an unknown outcome.",
      meter.refused(ErrorCode::LeadershipLost) + meter.refused(ErrorCode::TimedOut));

  const std::uint64_t size = status.node.store.bytes;
  std::uint64_t room = INT64_MAX;
  for (const Fill& fill : status.fills)
    if ((fill.name == kMemoryQuotaLimit || fill.name == kDiskQuotaLimit) && fill.max != 0)
      room = std::min(room, fill.max - std::min(fill.used, fill.max));
  add("etcd_mvcc_db_total_size_in_bytes", "gauge", "Size of the keys, values and history of all spaces.",
      size);
  add("etcd_mvcc_db_total_size_in_use_in_bytes", "gauge", "The same as the total size.", size);
  add("etcd_server_quota_backend_bytes", "gauge", "The total size plus what the fuller quota has left.",
      size + room);
  http::add_histogram(text, "etcd_disk_wal_fsync_duration_seconds",
                      "Time for a log write to become durable, in seconds.", meter.writes());
  return text;
}

}  // namespace pawl::real::etcd
