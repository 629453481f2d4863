#include "sim/programs/system/run_results.h"

#include <fmt/format.h>

#include <filesystem>
#include <fstream>
#include <iterator>

#include <algorithm>
#include "sim/base/strings.h"
#include "sim/oracle/campaign_counts.h"
#include "sim/oracle/fault_warnings.h"
#include "sim/programs/host/host_machine.h"
#include "sim/programs/system/property_results.h"
#include "sim/run/system_calls.h"

namespace pawl::sim::external {
namespace {

/// Leaves out sockets and named pipes, which have no content.
void copy_plain_files(const std::filesystem::path& from, const std::filesystem::path& to) {
  namespace fs = std::filesystem;
  fs::create_directories(to);
  for (const fs::directory_entry& entry : fs::recursive_directory_iterator(from)) {
    const fs::path copy = to / entry.path().lexically_relative(from);
    if (fs::is_directory(entry.symlink_status()))
      fs::create_directory(copy, entry.path());
    else if (!fs::is_other(entry.symlink_status()))
      fs::copy(entry.path(), copy, fs::copy_options::copy_symlinks);
  }
}

/// Why a fault of this kind has nothing to strike; empty if it has.
std::string_view obstacle_of(FaultKind kind, const ClusterRun& run) {
  if (run.cluster.server_count == 1 && (kind == FaultKind::IsolateLeader || kind == FaultKind::OneWay))
    return "it needs two servers";
  const bool needs_hint =
      run.cluster.nodes && (kind == FaultKind::IsolateLeader || kind == FaultKind::KillLeader);
  return needs_hint && !run.leaders.has_seen_leader() ? "no node prints a hint that it leads" : "";
}

void add_fault_counts(const ClusterRun& run, std::vector<Floor>& floors) {
  constexpr std::string_view kAtSite = "at a site";
  const auto add_aimless = [&](std::string_view kind, std::string_view subject, std::string_view reason) {
    floors.push_back(campaign_count(
        Counted::AimlessFaults, fmt::format("{}: {} cannot strike, because {}", kind, subject, reason), 1));
  };
  // The world has a floor for each of its faults.
  for (const Floor& floor : std::vector(floors)) {
    for (int number = 0; number < kFaultKindCount; ++number) {
      const auto kind = static_cast<FaultKind>(number);
      if (floor.what != name_of(kind)) continue;
      floors.push_back(campaign_count(Counted::Faults, floor.what, floor.is));
      if (const auto obstacle = obstacle_of(kind, run); !obstacle.empty())
        add_aimless(floor.what, floor.what, obstacle);
    }
  }
  for (const SiteTable::Entry& entry : run.sites.table().entries())
    if (entry.fault_count > 0) floors.push_back(campaign_count(Counted::Faults, kAtSite, entry.fault_count));
  const auto is_of_disk = [](const SiteTable::Entry& entry) {
    return entry.site.kind == FaultSite::Kind::Disk;
  };
  if (run.sites.watches_disks() && !run.sites.has_given() &&
      std::ranges::none_of(run.sites.table().entries(), is_of_disk))
    add_aimless(kAtSite, "faults at sites", "no program changes its disk");
}

void add_campaign_counts(const ClusterRun& run, std::vector<Floor>& floors) {
  const auto add = [&](Counted what, std::string_view name, std::uint64_t count) {
    if (count > 0) floors.push_back(campaign_count(what, name, count));
  };
  add_fault_counts(run, floors);
  run.holds.add_counts(floors);
  add(Counted::Runs, run.style.name(), run.style.is_drawn ? 1 : 0);
  if (run.leaders.has_seen_leader())
    floors.push_back(campaign_count(Counted::Failovers, "all", run.leaders.failover_count()));
  for (std::size_t i = 0; i < run.hosts.size(); ++i) {
    const HostSetup& setup = run.cluster.hosts[i];
    const HostProgress& host = run.hosts[i];
    if (!setup.is_tool) add(Counted::Faults, "by an action", host.actions_done);
    if (setup.leader.is_set() && setup.index == 1 && run.style.kind != RunStyle::Kind::Calm)
      floors.push_back(campaign_count(Counted::ShownLeaders, setup.name,
                                      run.leaders.has_seen_leader_of(run.group_of(setup)) ? 1 : 0));
    add(Counted::EndedCommands, "of " + setup.name, host.ended_commands);
    add(Counted::UnfinishedDrivers, setup.name, host.was_cut_short && !run.is_only_judge(host) ? 1 : 0);
    if (i < run.cluster.server_count)
      floors.push_back(campaign_count(Counted::Restarts, "of " + setup.name, host.restart_count));
  }
  if (!run.was_setup_interrupted()) std::ranges::copy(run.service.call_counts(), std::back_inserter(floors));
}

}  // namespace

void keep_files(const ClusterRun& run, const RunSettings& settings) {
  namespace fs = std::filesystem;
  const fs::path root =
      run.cluster.keep /
      fmt::format("seed-{}{}", settings.seed, settings.at_site.empty() ? "" : '-' + settings.at_site);
  fs::create_directories(root);
  for (std::size_t i = 0; i < run.hosts.size(); ++i) {
    const HostSetup& host = run.cluster.hosts[i];
    if (host.role == HostSetup::Role::Services) continue;
    const fs::path target = root / host.name;
    std::ofstream log(target.string() + ".log", std::ios::binary);
    if (!(log << run.hosts[i].log).flush())
      throw fs::filesystem_error("", target, std::make_error_code(std::errc::io_error));
    // Only what an earlier run of this seed has left.
    for (const std::string& mount : host.mounts) fs::remove_all(target.string() + mount);
    if (run.hosts[i].machine != nullptr)
      copy_plain_files(run.hosts[i].machine->directory().path(),
                       target.string() + (host.node ? kDataMount : ""));
  }
}

void add_figures(const ClusterRun& run, std::span<const Story::Call> calls, std::vector<Figure>& figures) {
  const auto count_of = [&](CallEnd end) {
    return static_cast<std::uint64_t>(std::ranges::count(calls, end, &Story::Call::end));
  };
  figures.insert(figures.end(), {{"calls", calls.size()},
                                 {"acknowledged", count_of(CallEnd::Done)},
                                 {"failed", count_of(CallEnd::Refused)},
                                 {"timed out", count_of(CallEnd::Unknown)}});
  if (!run.cluster.nodes)
    figures.insert(figures.end(),
                   {{"connections", run.connection_count}, {"bytes to drivers", run.bytes_to_drivers}});
  figures.push_back({kSystemCallsFigure, 0});
  for (const HostProgress& host : run.hosts) figures.back().value += host.call_count;
}

void complete_result(const ClusterRun& run, RunResult& result) {
  result.performance = run.performance;
  if (run.was_setup_interrupted()) result.floors.clear();
  for (const SiteTable::Entry& entry : run.sites.table().entries())
    result.floors.push_back(site_count(entry.site.id, entry.fault_count));
  if (result.violation) {
    add_property_counts(run, result);
    if (!run.sites.strikes().explain(*result.violation)) run.losses.explain(*result.violation);
    return;
  }
  if (result.unknown.empty()) result.unknown = single_line(run.doubt());
  add_property_counts(run, result);
  add_campaign_counts(run, result.floors);
  // In these runs the lack of faults, or of service, is intended.
  if (run.sites.has_given() || run.style.kind != RunStyle::Kind::Storm) return;
  for (const Floor& count :
       fault_counts({run.cluster.has_faults, run.service.fault_time(), run.service.unavailable_time()}))
    result.floors.push_back(count);
}

void write_core_files(const ClusterRun& run, const std::string& host) {
  for (std::size_t i = 0; i < run.hosts.size(); ++i)
    if (run.cluster.hosts[i].name == host && run.hosts[i].machine != nullptr)
      run.hosts[i].machine->write_core_files(core_prefix(run.host_options, host));
}

}  // namespace pawl::sim::external
