#include "sim/pawl/scenario/validate.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <string_view>

#include "core/base/limits.h"
#include "sim/pawl/system.h"
#include "sim/scenario/aims.h"
#include "sim/scenario/validate.h"

namespace pawl::sim {
namespace {

namespace pb = google::protobuf;

constexpr std::array<std::string_view, 12> kFrom1{
    "await_max_ms",    "election_timeout_ms", "heartbeat_ms", "forward_timeout_ms",
    "retention_ms",    "retention_count",     "sequences",    "groups",
    "groups_per_step", "listing_width",       "replicas",     "disk_quota_bytes"};

Complaint check_cluster(const proto::Scenario& scenario, const Spot& top) {
  const proto::Cluster& cluster = scenario.cluster();
  if (Complaint it = check_hosts(top, "cluster", cluster.nodes())) return it;
  if (cluster.name_bytes_max().max() > static_cast<std::int64_t>(kNameBytesMax) ||
      cluster.key_bytes_max().max() > static_cast<std::int64_t>(kKeyBytesMax) ||
      cluster.lock_holders_max().max() > static_cast<std::int64_t>(kLockHoldersMax) ||
      cluster.lease_max_ms().max() > kLeaseMax.ns / milliseconds(1).ns ||
      (cluster.has_lease_min_ms() && milliseconds(cluster.lease_min_ms().min()) < kLeaseMin) ||
      cluster.frame_bytes_max().max() > static_cast<std::int64_t>(kFrameBytesMax))
    return complaint_at(
        top, "cluster", -1,
        "cluster: a request limit is outside the range that the log supports (see core/base/limits.h)");
  const std::int64_t heartbeat = cluster.has_heartbeat_ms() ? cluster.heartbeat_ms().max() : 50;
  const std::int64_t election = cluster.has_election_timeout_ms() ? cluster.election_timeout_ms().min() : 300;
  if (heartbeat * 2 > election)
    return complaint_at(
        top, "cluster", -1,
        fmt::format("cluster: heartbeat_ms ({}) must be at most half of election_timeout_ms ({})", heartbeat,
                    election));
  return std::nullopt;
}

Complaint check_groups(const proto::Scenario& scenario, const Spot& top) {
  constexpr std::int64_t kMost = 64;
  const std::int64_t groups = scenario.cluster().groups().max();
  if (groups > kMost)
    return complaint_at(top, "cluster", -1, fmt::format("cluster: more than {} groups", kMost));
  if (groups > 1 && !scenario.cluster().shared_journal() &&
      largest_of(scenario.disk().damage_permille(), 0) > 0)
    return complaint_at(
        top, "disk", -1,
        "disk: damage_permille with several groups requires `cluster { shared_journal: true }`");
  return std::nullopt;
}

Complaint check_clients(const proto::Scenario& scenario, const Spot& top) {
  if (scenario.clients().empty())
    return complaint_at(
        top, "title", -1,
        "no clients: a scenario needs clients to detect wrong responses; add `clients { script: NEXT }`");
  std::uint32_t clients = 0;
  for (int i = 0; i < scenario.clients_size(); ++i) {
    const proto::Clients& group = scenario.clients(i);
    clients += largest_of(group.count(), 1);
    if (clients > kClientsMax)
      return complaint_at(top, "clients", i, fmt::format("clients: more than {} in total", kClientsMax));
    if (largest_of(group.sequences(), 1) > 1000)
      return complaint_at(top, "clients", i, "clients: more than 1000 sequences");
  }
  return std::nullopt;
}

Complaint check_store(const proto::Scenario& scenario, const Spot& top) {
  const bool uses_store = std::ranges::any_of(scenario.clients(), [](const proto::Clients& it) {
    return is_store_script(static_cast<Script>(it.script()));
  });
  const proto::Cluster& cluster = scenario.cluster();
  const auto refuse = [&](std::string_view text) { return complaint_at(top, "cluster", -1, text); };
  if (!uses_store && cluster.has_disk_quota_bytes())
    return refuse("cluster: disk_quota_bytes requires store scripts");
  if (!uses_store && (cluster.has_store_percent() || cluster.has_boundaries_percent()))
    return refuse("cluster: store_percent and boundaries_percent require store scripts");
  return std::nullopt;
}

/// Whose a folder is, pawld looks at before there is a core.
Complaint check_folders(const proto::Scenario& scenario, const Spot& top) {
  for (int i = 0; i < scenario.fault_size(); ++i)
    if (const auto kind = scenario.fault(i).kind();
        kind == proto::Fault::CLONED_FOLDER || kind == proto::Fault::SWAPPED_FOLDERS)
      return complaint_at(top, "fault", i,
                          "fault: CLONED_FOLDER and SWAPPED_FOLDERS are supported only in site scenarios "
                          "(see scenarios/site)");
  return std::nullopt;
}

Complaint check_judges(const proto::Scenario& scenario, const Spot& top) {
  const std::string& judges = scenario.expect().judges();
  const std::string_view unknown = oracle::first_unknown(judges, rules_of_pawl());
  if (judges.empty() || unknown.empty()) return std::nullopt;
  return complaint_at(top, "expect", -1,
                      fmt::format("expect: unknown oracle '{}'; the oracles are: {}", unknown,
                                  oracle::names_of(rules_of_pawl())));
}

}  // namespace

std::expected<void, std::string> validate(const proto::Scenario& scenario,
                                          const pb::TextFormat::ParseInfoTree& places) {
  const Spot top{scenario, &places};
  if (Complaint it = check_numbers(top, kFrom1)) return std::unexpected(*it);
  if (Complaint it = check_cluster(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_groups(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_clients(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_store(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_folders(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_judges(scenario, top)) return std::unexpected(*it);
  if (Complaint it = check_faults(top, scenario.fault(), aim_names<Pawl>())) return std::unexpected(*it);
  return {};
}

}  // namespace pawl::sim
