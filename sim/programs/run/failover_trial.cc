#include "sim/programs/run/failover_trial.h"

#include <algorithm>
#include <ranges>

#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint32_t kMeasurements = 2;
constexpr std::uint32_t kStopsMax = 5;
/// Failure detectors mostly wait for up to 30 s, and a failover takes some more.
constexpr Duration kFailoverMax = seconds(60);
/// The clients need about this time to try each kind of call, so a shorter gap is no failover.
constexpr Duration kServiceGapMin = milliseconds(700);
/// Shorter faults would end before the clients have noticed them.
constexpr Duration kFailoverMin = milliseconds(300);
constexpr Duration kPauseBetweenStops = milliseconds(1'500);
/// A probe of the `leader` sign comes every two seconds.
constexpr Duration kTimeForLeaderSign = milliseconds(2'500);
/// The trial's fault is the only one of its plan.
constexpr std::uint32_t kTrialFault = 0;

}  // namespace

std::vector<std::uint32_t> replaceable_members(const Cluster& cluster) {
  std::vector<std::uint32_t> members;
  for (std::uint32_t server = 0; server < cluster.server_count; ++server) {
    const auto is_peer = [&](std::uint32_t other) {
      return other != server && cluster.group_of(other) == cluster.group_of(server);
    };
    if (std::ranges::count(cluster.mix.spared, server) == 0 &&
        std::ranges::any_of(std::views::iota(0U, cluster.server_count), is_peer))
      members.push_back(server);
  }
  return members;
}

void plan_failover_trial(PlainPlan& plan) {
  const std::int64_t lasts_ms = in_ms(kFailoverMax * 2);
  // No line fits this signal, so only the trial triggers the fault.
  plan.faults = {{.kind = FaultKind::StopProcess,
                  .every_ms = {1, 1},
                  .lasts_ms = {lasts_ms, lasts_ms},
                  .signals = {"\n"}}};
  plan.span.faults = (kFailoverMax + kPauseBetweenStops) * (kStopsMax + 1);
}

void FailoverTrial::advance() {
  if (run_.now() < run_.faults.begin() || run_.now() < next_stop_at_) return;
  if (stopped_at_ != kSimNever) return watch_stop();
  is_over_ = is_over_ || measured_count_ == kMeasurements || stop_count_ == kStopsMax || !stop_next_member();
  if (is_over_) run_.record.give_up("the trial is over");
}

/// Returns false if there is nothing more to try.
bool FailoverTrial::stop_next_member() {
  std::vector<std::uint32_t> members = replaceable_members(run_.cluster);
  std::erase_if(members, [&](std::uint32_t server) { return !run_.members.is_member(server); });
  std::vector<std::uint32_t> leaders = run_.leaders.leaders();
  std::erase_if(leaders, [&](std::uint32_t server) { return std::ranges::count(members, server) == 0; });
  const auto has_sign = [&](std::uint32_t server) { return run_.cluster.hosts[server].leader.is_set(); };
  awaits_leader_ = !leaders.empty();
  if (!awaits_leader_ && std::ranges::any_of(members, has_sign) &&
      run_.now() < run_.faults.begin() + kTimeForLeaderSign)
    return true;
  if (!awaits_leader_ && (stop_count_ >= members.size() || !run_.service.has_history())) return false;
  const std::vector<std::uint32_t>& victims = awaits_leader_ ? leaders : members;
  // The world begins its faults only after the first event that is late enough, which may be this one.
  if (!run_.faults.trigger(kTrialFault, victims[stop_count_ % victims.size()], "has its turn")) return true;
  ++stop_count_;
  failovers_before_ = run_.leaders.failover_count();
  stopped_at_ = run_.now();
  return true;
}

void FailoverTrial::watch_stop() {
  const Duration waited = run_.now() - stopped_at_;
  const bool is_replaced = awaits_leader_ ? run_.leaders.failover_count() > failovers_before_
                                          : run_.service.has_answered_each_kind_since(stopped_at_);
  if (!is_replaced && waited < (longest_ ? std::min(*longest_ * 3, kFailoverMax) : kFailoverMax)) return;
  if (is_replaced && (awaits_leader_ || waited >= kServiceGapMin)) {
    longest_ = std::max({longest_.value_or(Duration{}), waited, kFailoverMin});
    ++measured_count_;
  }
  // A cluster that has not replaced this member would only make the trial wait as long again.
  if (!is_replaced) stop_count_ = kStopsMax;
  run_.faults.end_early(kTrialFault);
  stopped_at_ = kSimNever;
  if (measured_count_ < kMeasurements && is_replaced) next_stop_at_ = run_.now() + kPauseBetweenStops;
}

}  // namespace pawl::sim::external
