#include "sim/programs/cli/shared_fields.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <span>

#include <fmt/ranges.h>
#include "sim/programs/cli/property_reader.h"
#include "sim/programs/faults/fault_scheduler.h"
#include "sim/scenario.pb.h"

namespace pawl::sim::external {
namespace {

bool has_aim(const proto::Fault& fault, std::string_view aim) {
  return std::count(fault.aim_at().begin(), fault.aim_at().end(), aim) > 0;
}

std::string fault_hosts_complaint(const proto::Fault& fault, const Cluster& cluster) {
  using proto::Fault;
  constexpr std::array kForAnyHost{
      Fault::PARTITION, Fault::ONE_WAY,       Fault::RESET,        Fault::CRASH,      Fault::CRASH_LOOP,
      Fault::CRASH_ALL, Fault::KILL_PROCESS,  Fault::PAUSE,        Fault::CLOCK_JUMP, Fault::CUT_LINK,
      Fault::SLOW_LINK, Fault::HOLD_MESSAGES, Fault::STOP_PROCESS, Fault::STOP_THREAD};
  constexpr std::array kForServers{Fault::SLOW_DISK, Fault::HUNG_DISK, Fault::FULL_DISK, Fault::FAILED_DISK,
                                   Fault::RETIRE};
  if (fault.hosts().empty()) return {};
  const std::string& kind = Fault::Kind_Name(fault.kind());
  const bool is_for_servers = std::ranges::count(kForServers, fault.kind()) > 0;
  if ((!is_for_servers && std::ranges::count(kForAnyHost, fault.kind()) == 0 &&
       !has_aim(fault, kRequestAim)) ||
      (cluster.nodes && fault.kind() == Fault::HOLD_MESSAGES))
    return fmt::format("fault: {} takes no hosts", kind);
  if (fault.has_leader_percent() || !fault.at().empty() || !fault.at_message().empty())
    return "fault: hosts cannot be combined with leader_percent, `at` or at_message";
  for (const std::string& name : fault.hosts()) {
    const auto host = std::ranges::find(cluster.hosts, name, &HostSetup::name);
    if (host == cluster.hosts.end() ||
        (host->role != HostSetup::Role::Server && host->role != HostSetup::Role::Driver))
      return cluster.nodes
                 ? fmt::format("fault: not every run has a node {:?}; nodes count from n0", name)
                 : fmt::format(
                       "fault: no server or driver has the host {:?}; drivers run on c1, c2 and so on", name);
    if (has_aim(fault, kSiteAim) && host->role == HostSetup::Role::Driver)
      return fmt::format("fault: the driver {} has no sites", name);
    if (is_for_servers && host->role == HostSetup::Role::Driver)
      return fmt::format("fault: {} cannot strike the driver {}", kind, name);
  }
  return {};
}

std::string faults_complaint(const proto::PlainScenario& scenario, const Cluster& cluster) {
  for (const proto::Fault& fault : scenario.fault()) {
    if (std::string complaint = fault_hosts_complaint(fault, cluster); !complaint.empty()) return complaint;
    const bool is_at_requests = has_aim(fault, kRequestAim);
    if (!is_at_requests && !has_aim(fault, kSiteAim)) continue;
    const std::string_view aim = is_at_requests ? kRequestAim : kSiteAim;
    if (is_at_requests && cluster.nodes)
      return "fault: aim_at \"request\" is for real servers; nodes have at_message";
    if (!site_fault_kind_of(static_cast<FaultKind>(fault.kind()), is_at_requests))
      return fmt::format("fault: aim_at {:?} requires {}", aim,
                         is_at_requests ? "KILL_PROCESS, PAUSE, RESET or HOLD_MESSAGES"
                                        : "CRASH, KILL_PROCESS, PAUSE, FULL_DISK or FAILED_DISK");
    if (fault.aim_at_size() != 1 || !fault.aim().empty() || fault.has_leader_percent())
      return fmt::format("fault: aim_at {:?} cannot be combined with other aims or leader_percent", aim);
  }
  return {};
}

/// `workload` may be null.
std::string knob_complaint(const proto::Knob& knob, const WorkloadKind* workload) {
  const std::string& name = knob.name();
  const bool is_about_keys = name == kKeyCountKnob.name || name == kWritesPerKeyKnob.name;
  const bool is_about_transactions = name == kTransactionLengthKnob.name;
  if (workload == nullptr && (is_about_keys || is_about_transactions || name == kAvailabilityKnob.name))
    return fmt::format("{} needs a driver with a workload", name);
  if ((is_about_keys && workload->key_count == 0) || (is_about_transactions && !workload->has_transactions()))
    return fmt::format("{} does not apply to the {} workload", name, workload->name);
  const std::int64_t least = is_about_keys || is_about_transactions || name == kSegmentSizeKnob.name ? 1 : 0;
  std::int64_t most = 1'000;
  if (name == kWritesPerKeyKnob.name || name == kAvailabilityKnob.name) most = 1'000'000;
  if (name == kTimeoutKnob.name || name == kSettleKnob.name) most = 60'000;
  if (name == kSegmentSizeKnob.name) most = UINT16_MAX;
  if (name == kSilentNodesKnob.name) most = 1;
  if (knob.min() >= least && knob.max() <= most) return {};
  return fmt::format("knob: {} must be between {} and {}", name, least, most);
}

}  // namespace

std::string file_system_complaint(const std::string& name) {
  if (name == "posix" || name == "ext4") return {};
  return fmt::format("there is no file system '{}'; the file systems are: posix, ext4", name);
}

void read_shared_fields(const proto::PlainScenario& scenario, Cluster& cluster) {
  for (const proto::Knob& knob : scenario.knob())
    require_no_complaint(knob_complaint(knob, cluster.workload ? cluster.workload->kind : nullptr));
  MachineSettings& machine = cluster.machine;
  if (scenario.has_cpus()) machine.cpu_count = scenario.cpus();
  require_input(machine.cpu_count >= 1 && machine.cpu_count <= kCpusMax,
                fmt::format("cpus must be between 1 and {}", kCpusMax));
  if (scenario.has_disk_mb()) machine.disk_size = std::uint64_t{scenario.disk_mb()} << 20U;
  require_input(machine.disk_size != 0U, "disk_mb must be at least 1");
  if (scenario.has_file_system()) {
    require_no_complaint(file_system_complaint(scenario.file_system()));
    machine.file_system = scenario.file_system() == "ext4" ? FileSystem::Ext4 : FileSystem::Posix;
  }
  const auto& counts = scenario.nodes();
  const std::uint32_t fewest =
      counts.empty() ? kDefaultNodeCount : *std::min_element(counts.begin(), counts.end());
  const Cluster smallest = cluster.nodes ? with_nodes(cluster, fewest) : cluster;
  require_no_complaint(faults_complaint(scenario, smallest));
  const auto servers = std::span(smallest.hosts).first(smallest.server_count);
  for (const std::string& name : scenario.may_stay_passive())
    require_input(name == kEveryMember || std::ranges::count(servers, name, &HostSetup::name) > 0,
                  fmt::format("may_stay_passive: not every run has a server or node {:?}", name));
  for (const std::string& text : scenario.fail_on_log())
    require_input(!text.empty() && !text.contains('\n'), "fail_on_log: give a part of one line");
  require_valid(read_properties(scenario));
  for (const proto::Property& property : scenario.property())
    if (property.known_failure()) cluster.known_failures.push_back(property.name());
  cluster.failing_lines.assign(scenario.fail_on_log().begin(), scenario.fail_on_log().end());
  cluster.passive_members.assign(scenario.may_stay_passive().begin(), scenario.may_stay_passive().end());
  const proto::Holds& holds = scenario.holds();
  cluster.holds = {holds.has_runs_percent()  ? holds.runs_percent()
                   : holds.only_in().empty() ? 50U
                                             : 100U,
                   {holds.only_in().begin(), holds.only_in().end()}};
  require_input(std::ranges::count(cluster.holds.patterns, "") == 0, "holds: a pattern must not be empty");
  // Holds that the user has asked for are all the faults that some programs survive.
  cluster.has_faults = cluster.has_faults || !scenario.fault().empty() ||
                       (scenario.has_holds() && cluster.holds.runs_percent > 0);
  if (scenario.at_site().empty()) return;
  auto faults = parse_site_faults(fmt::format("{}", fmt::join(scenario.at_site(), ",")));
  if (!faults) throw CannotSimulate("at_site: " + faults.error());
  cluster.site_faults = std::move(*faults);
}

}  // namespace pawl::sim::external
