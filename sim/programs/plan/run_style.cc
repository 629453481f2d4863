#include "sim/programs/plan/run_style.h"

#include <algorithm>
#include <array>

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kPpmPerPercent = 10'000;
/// A transaction that stands still lets whole others pass it, which the network's delays alone rarely do.
constexpr StallRate kCalmStalls{.ppm = 150'000, .visits_to_halve = 20};

constexpr std::uint64_t kOutageKindCount = 8;

FaultKind outage_kind(const Cluster& cluster, std::uint64_t index) {
  using enum FaultKind;
  // A server that is cut off or paused still believes in its role, which finds more than one that is down.
  constexpr std::array kOfCluster{IsolateLeader, IsolateLeader, IsolateLeader, IsolateLeader,
                                  Partition,     Pause,         Pause,         Crash};
  constexpr std::array kOfOneServer{Pause, Pause, Pause, Pause, Partition, KillProcess, KillProcess, Crash};
  const auto& kinds = cluster.server_count > cluster.mix.spared.size() + 1 ? kOfCluster : kOfOneServer;
  static_assert(kOfCluster.size() == kOutageKindCount);
  return kinds[index];
}

Duration plan_outage(const Cluster& cluster, FaultKind kind, PlainPlan& plan, Stream& choices) {
  const std::vector<Range>& lengths = cluster.mix.outage_ms;
  const std::int64_t ms =
      choices.within("outage.ms", lengths[choices.choose("outage.scale", lengths.size(), 0)], Quiet::Least);
  plan.faults = {{.kind = kind,
                  .every_ms = {1, kTimeBeforeOutage.ns / milliseconds(1).ns},
                  .lasts_ms = {ms, ms},
                  .leader_ppm = 75 * kPpmPerPercent}};
  const Duration length = kTimeBeforeOutage + milliseconds(ms) + kTimeAfterOutage;
  // An action must lie within the run.
  const auto has_time = [](const OperatorAction& action) { return action.at.has_value(); };
  plan.span.faults =
      std::ranges::any_of(cluster.actions, has_time) ? std::max(length, plan.span.faults) : length;
  plan.span.quiet = {};
  return milliseconds(ms);
}

}  // namespace

std::string_view RunStyle::name() const {
  return kind == Kind::Calm ? "calm" : kind == Kind::Outage ? "with a long outage" : "with a storm";
}

RunStyle draw_style(const Cluster& cluster, PlainPlan& plan, Stream& choices) {
  const RunMix& mix = cluster.mix;
  RunStyle style{.is_drawn = mix.calm_percent + mix.outage_percent > 0};
  style.is_synced = choices.chance("run.is_synced", mix.synced_percent * kPpmPerPercent);
  // Even a short campaign gets its share of each kind of run and of outage. Storms have the first places.
  constexpr std::uint64_t kPlaces = 100 * kOutageKindCount;
  const std::uint64_t place = style.is_drawn ? choices.choose_across_seeds("run.kind", kPlaces, 0) : 0;
  const std::uint64_t first_calm = kPlaces - mix.calm_percent * kOutageKindCount;
  const std::uint64_t first_outage = first_calm - mix.outage_percent * kOutageKindCount;
  if (place >= first_calm) {
    style.kind = RunStyle::Kind::Calm;
    plan.faults.clear();
    plan.network.loss_ppm = plan.network.straggle_ppm = 0;
    if (!mix.has_fixed_stalls && choices.chance("calm.has_stalls", 80 * kPpmPerPercent))
      style.stalls = kCalmStalls;
  } else if (place >= first_outage) {
    style.kind = RunStyle::Kind::Outage;
    const FaultKind kind = outage_kind(cluster, (place - first_outage) / mix.outage_percent);
    style.outage = plan_outage(cluster, kind, plan, choices);
  } else {
    style.is_paced = choices.chance("run.is_paced", mix.paced_percent * kPpmPerPercent);
  }
  return style;
}

}  // namespace pawl::sim::external
