#pragma once
// What all runs of a scenario share, and the knobs that it may set.

#include <array>
#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>
#include <vector>

#include "sim/linux/net/segmentation.h"
#include "sim/programs/containers/test_templates.h"
#include "sim/programs/host/host_setup.h"
#include "sim/programs/plan/actions.h"
#include "sim/programs/properties/property.h"
#include "sim/programs/workloads/workload.h"
#include "sim/run/site_faults.h"
#include "sim/scenario/plain_plan.h"

namespace pawl::sim::external {

/// Runs the actions that name no host.
inline constexpr const char* kToolHost = "tool";
/// These values of `aim_at` make a fault strike at sites of the disk, or at requests.
inline constexpr std::string_view kSiteAim = "site";
inline constexpr std::string_view kRequestAim = "request";
inline constexpr std::string_view kEveryMember = "*";
/// The only client script of nodes.
inline constexpr std::string_view kScriptName = "mixed";

inline constexpr PlainKnob kStallKnob{"thread_stall_permille", 0};
/// TCP may split longer writes, at multiples of this size.
inline constexpr PlainKnob kSegmentSizeKnob{"tcp_segment_bytes", kEthernetSegmentSize};

// For the first two, 0 stands for the workload's default.
inline constexpr PlainKnob kTimeoutKnob{"request_timeout_ms", 0};
inline constexpr PlainKnob kKeyCountKnob{"key_count", 0};
inline constexpr PlainKnob kWritesPerKeyKnob{"max_writes_per_key", 16};
inline constexpr PlainKnob kTransactionLengthKnob{"max_txn_length", 4};
inline constexpr PlainKnob kSettleKnob{"settle_ms", 10'000};
inline constexpr PlainKnob kAvailabilityKnob{"availability_ppm", 0};
inline constexpr PlainKnob kSilentNodesKnob{"allow_silent_nodes", 0};
inline constexpr std::array kServerKnobs{kStallKnob,        kSegmentSizeKnob,       kKeyCountKnob,
                                         kWritesPerKeyKnob, kTransactionLengthKnob, kAvailabilityKnob};
inline constexpr std::array kNodeKnobs{kTimeoutKnob, kKeyCountKnob, kWritesPerKeyKnob, kTransactionLengthKnob,
                                       kSettleKnob,  kStallKnob,    kAvailabilityKnob, kSilentNodesKnob};

struct DriverWorkload {
  const WorkloadKind* kind = nullptr;
  /// The hosts that the clients call.
  std::vector<std::string> servers{};
  /// So many of them, the last ones, get only reads.
  std::uint32_t replica_count = 0;

  // Only for client programs. The clients of nodes follow the scenario's `clients` and its knobs.
  Duration timeout{};
  Duration interval{};
  std::optional<Duration> final_timeout{};
  /// A run draws one of them.
  std::vector<std::uint32_t> bulk_mib{};
  /// Its drivers have consecutive numbers. That of c1 is 1.
  std::uint32_t first_driver = 0;
  std::uint32_t driver_count = 0;
  /// The scenario has set driver_count.
  bool has_fixed_count = false;
  /// The scenario has set `interval`.
  bool has_fixed_interval = false;
  /// The client can ask one member directly.
  bool has_shipped_client = false;
};

/// As Mix in sim/scenario.proto.
struct RunMix {
  std::uint32_t calm_percent = 0;
  std::uint32_t outage_percent = 0;
  /// Not empty if there are outages.
  std::vector<Range> outage_ms{};
  std::uint32_t synced_percent = 0;
  std::uint32_t paced_percent = 0;
  Duration pace_wait{};
  /// The indexes of servers.
  std::vector<std::uint32_t> spared{};
  /// The scenario has set kStallKnob, which then also holds for calm runs.
  bool has_fixed_stalls = false;
  std::uint32_t rule_percent = 0;

  bool has_several_kinds() const { return calm_percent + outage_percent + rule_percent > 0; }
};

/// As Holds in sim/scenario.proto.
struct HoldSetup {
  std::uint32_t runs_percent = 0;
  std::vector<std::string> patterns{};
};

struct NodeSetup {
  Program program;
  /// Empty if the workload has none.
  std::string topology{};
  /// Those that its first disk has; may be null.
  std::shared_ptr<const std::vector<CopiedFile>> directories{};
};

struct Cluster : HostSet {
  /// Set if the servers are Maelstrom nodes. Each run draws their number, and gets its hosts from
  /// with_nodes().
  std::optional<NodeSetup> nodes;
  std::uint32_t driver_count = 0;
  /// True if the scenario has faults, or actions that stop a server.
  bool has_faults = false;
  RunMix mix;
  HoldSetup holds;
  /// Runs count which functions of the servers have run.
  bool counts_functions = false;
  std::vector<OperatorAction> actions;
  /// Set if the scenario has at_site.
  std::optional<std::vector<SiteFault>> site_faults;
  /// As for checker_options(); empty if there is no history.
  std::string model;
  /// If there is one, it alone writes the history.
  std::optional<DriverWorkload> workload;
  /// Where each run leaves its logs and directories; empty: nowhere.
  std::filesystem::path keep;
  /// The names of the servers that may stay passive, or kEveryMember.
  std::vector<std::string> passive_members;
  std::vector<StatedProperty> properties;
  std::vector<TestTemplate> test_templates;
  /// It has neither drivers nor test templates, so its Compose services bring their own load.
  bool drives_itself = false;
  /// As ImageStore::record().
  std::string images;
  /// The names of properties of any kind.
  std::vector<std::string> known_failures;

  /// Of servers. The host `tool` counts as one.
  bool has_several_blocks() const {
    return server_count > 0 && hosts[server_count - 1].index != server_count;
  }
  /// The number of hosts if none has this name.
  std::uint32_t index_of(const std::string& name) const;
  const HostSetup& first_of_block(std::uint32_t host) const { return hosts[host + 1 - hosts[host].index]; }
  /// Names the host's cluster for the LeaderWatch. The blocks with the same LeaderSign form one cluster.
  std::string group_of(std::uint32_t host) const;
};

/// Adds so many nodes, and after them the host of Maelstrom's services.
Cluster with_nodes(Cluster cluster, std::uint32_t count);
/// Doubles the clients of its workload, unless their number is fixed or that would rename other drivers.
Cluster with_more_clients(Cluster cluster);

}  // namespace pawl::sim::external
