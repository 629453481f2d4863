#include "sim/programs/plan/outages.h"

#include <algorithm>
#include <array>

#include "sim/programs/plan/waiting_times.h"

namespace pawl::sim::external {
namespace {

/// This outlasts the usual failure detectors, leases and timeouts of libraries.
constexpr std::int64_t kPlannedOutageMs = 60'000;

bool is_planned_member(const Cluster& cluster, std::uint32_t server) {
  const HostSetup& host = cluster.hosts[server];
  // A host that an action adds or removes may be absent when its turn comes.
  const auto changes_it = [&](const OperatorAction& action) {
    return std::ranges::count(action.adds, server) > 0 ||
           (action.runs_percent == 100 && std::ranges::count(action.removes, server) > 0);
  };
  return !host.is_tool && !host.service.is_one_shot && std::ranges::count(cluster.mix.spared, server) == 0 &&
         std::ranges::none_of(cluster.actions, changes_it);
}

Duration set_outage(const Cluster& cluster, FaultPlan fault, std::int64_t ms, PlainPlan& plan) {
  fault.every_ms = {1, in_ms(kTimeBeforeOutage)};
  fault.lasts_ms = {ms, ms};
  plan.faults = {std::move(fault)};
  set_fault_time(cluster, kTimeBeforeOutage + milliseconds(ms) + kTimeAfterOutage, plan);
  return milliseconds(ms);
}

}  // namespace

std::vector<PlannedOutage> planned_outages(const Cluster& cluster) {
  // A member that is cut off or stopped still believes in its role, which finds more than one that is down.
  constexpr std::array<PlannedOutage, 3> kKinds{{{0, FaultKind::Partition, "cut off"},
                                                 {0, FaultKind::StopProcess, "stopped"},
                                                 {0, FaultKind::KillProcess, "killed"}}};
  std::vector<PlannedOutage> outages;
  for (const PlannedOutage& kind : kKinds)
    for (std::uint32_t server = 0; server < cluster.server_count && cluster.mix.outage_percent > 0; ++server)
      if (is_planned_member(cluster, server)) outages.push_back({server, kind.kind, kind.words});
  return outages;
}

Duration give_outage(const Cluster& cluster, const PlannedOutage& outage, PlainPlan& plan, Stream& choices) {
  const Range longest = std::ranges::max(cluster.mix.outage_ms, {}, &Range::max);
  const std::int64_t least = std::clamp(kPlannedOutageMs, longest.min, longest.max);
  return set_outage(
      cluster,
      {.kind = outage.kind, .host_names = {cluster.hosts[outage.member].name}, .cuts_one_host = true},
      choices.within("outage.ms", {least, std::min(longest.max, least + least / 10)}, Quiet::Least), plan);
}

Duration draw_outage(const Cluster& cluster, std::uint64_t kind_index, PlainPlan& plan, Stream& choices) {
  using enum FaultKind;
  constexpr std::array kOfCluster{IsolateLeader, IsolateLeader, IsolateLeader, IsolateLeader,
                                  Partition,     Pause,         StopProcess,   Crash};
  constexpr std::array kOfOneServer{Pause,     Pause,       Pause,       StopProcess,
                                    Partition, KillProcess, KillProcess, Crash};
  static_assert(kOfCluster.size() == kDrawnOutageKindCount);
  const auto& kinds = cluster.server_count > cluster.mix.spared.size() + 1 ? kOfCluster : kOfOneServer;
  const std::vector<Range>& lengths = cluster.mix.outage_ms;
  const Range length = lengths[choices.choose("outage.scale", lengths.size(), 0)];
  return set_outage(cluster, {.kind = kinds[kind_index], .leader_ppm = 750'000},
                    choices.within("outage.ms", length, Quiet::Least), plan);
}

void set_fault_time(const Cluster& cluster, Duration length, PlainPlan& plan) {
  const auto has_time = [](const OperatorAction& action) { return action.at.has_value(); };
  plan.span.faults =
      std::ranges::any_of(cluster.actions, has_time) ? std::max(length, plan.span.faults) : length;
  plan.span.quiet = {};
}

}  // namespace pawl::sim::external
