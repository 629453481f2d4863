#include "sim/programs/plan/run_style.h"

#include <algorithm>

#include "sim/programs/plan/rules.h"
#include "sim/programs/plan/waiting_times.h"

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kPpmPerPercent = 10'000;
/// A transaction that stands still lets whole others pass it, which the network's delays alone rarely do.
constexpr StallRate kCalmStalls{.ppm = 150'000, .visits_to_halve = 20};
constexpr std::uint64_t kPlaces = 100 * kDrawnOutageKindCount;
/// The planned outages begin again after a multiple of so many seeds.
constexpr std::uint64_t kSeedsPerRound = 100;
constexpr std::uint64_t kDefaultRunsMin = 16;
constexpr std::uint64_t kDefaultRunsMax = 200;
constexpr std::uint64_t kFailoverMsMax = 1'000'000;

struct KindOfRun {
  RunStyle::Kind kind = RunStyle::Kind::Storm;
  /// This is only for an outage that is not planned.
  std::uint64_t outage_kind_index = 0;
};

/// Even a short campaign gets its share of each kind of run and of outage. Storms have the first places.
KindOfRun draw_kind(const RunMix& mix, Stream& choices) {
  if (!mix.has_several_kinds()) return {};
  const std::uint64_t place = choices.choose_across_seeds("run.kind", kPlaces, 0);
  const std::uint64_t first_calm = kPlaces - mix.calm_percent * kDrawnOutageKindCount;
  const std::uint64_t first_outage = first_calm - mix.outage_percent * kDrawnOutageKindCount;
  if (place >= first_calm) return {RunStyle::Kind::Calm};
  if (place >= first_outage) return {RunStyle::Kind::Outage, (place - first_outage) / mix.outage_percent};
  return {place * 100 >= first_outage * (100 - mix.rule_percent) ? RunStyle::Kind::Rules
                                                                 : RunStyle::Kind::Storm};
}

/// Returns how many outages the seeds before this one have had in its round.
std::uint64_t earlier_outages(const Cluster& cluster, std::uint64_t seed, std::uint64_t planned_count) {
  // The number of outages in a round may fall short of their share by two.
  const std::uint64_t round = kSeedsPerRound * (1 + (planned_count + 2) / cluster.mix.outage_percent);
  std::uint64_t count = 0;
  for (std::uint64_t earlier = seed - (seed - 1) % round; earlier != seed; ++earlier)
    count += kind_of_seed(cluster, earlier, nullptr) == RunStyle::Kind::Outage ? 1 : 0;
  return count;
}

}  // namespace

std::string_view RunStyle::name() const {
  switch (kind) {
    case Kind::Calm: return "calm";
    case Kind::Outage: return "with a long outage";
    case Kind::Rules: return "with rules";
    case Kind::Storm: break;
  }
  return "with a storm";
}

RunStyle::Kind kind_of_seed(const Cluster& cluster, std::uint64_t seed, const ChoiceList* list) {
  ChoiceBook book(seed);
  book.follow(list);
  return draw_kind(cluster.mix, book.stream(kSiteFaultStream)).kind;
}

std::uint64_t default_run_count(const Cluster& cluster) {
  std::uint64_t count = 0;
  for (std::uint64_t left = planned_outages(cluster).size(); left > 0 && count < kDefaultRunsMax;)
    left -= kind_of_seed(cluster, ++count, nullptr) == RunStyle::Kind::Outage ? 1 : 0;
  return std::max(count, kDefaultRunsMin);
}

RunStyle draw_style(const StyleSource& source, PlainPlan& plan, Stream& choices) {
  const Cluster& cluster = source.cluster;
  const RunMix& mix = cluster.mix;
  const KindOfRun drawn = draw_kind(mix, choices);
  RunStyle style{.kind = drawn.kind, .is_drawn = mix.has_several_kinds()};
  style.is_synced = choices.chance("run.is_synced", mix.synced_percent * kPpmPerPercent);
  if (style.kind == RunStyle::Kind::Calm) {
    plan.faults.clear();
    plan.network.loss_ppm = plan.network.straggle_ppm = 0;
    if (!mix.has_fixed_stalls && choices.chance("calm.has_stalls", 80 * kPpmPerPercent))
      style.stalls = kCalmStalls;
  } else if (style.kind == RunStyle::Kind::Outage) {
    const std::vector<PlannedOutage> planned = planned_outages(cluster);
    const std::uint64_t turn = earlier_outages(cluster, source.seed, planned.size());
    const std::uint64_t place =
        choices.choose_at("outage.planned", 0, planned.size() + 1, turn < planned.size() ? turn + 1 : 0);
    if (place > 0) style.planned_outage = planned[place - 1];
    style.outage = place > 0 ? give_outage(cluster, planned[place - 1], plan, choices)
                             : draw_outage(cluster, drawn.outage_kind_index, plan, choices);
  } else if (style.kind == RunStyle::Kind::Rules) {
    // The measured time is a choice, so a saved failure keeps it.
    const auto measured_ms = static_cast<std::uint64_t>(in_ms(source.failover.value_or(Duration{})));
    if (const std::uint64_t ms = choices.choose_at(kFailoverChoice, 0, kFailoverMsMax, measured_ms); ms > 0)
      style.failover = milliseconds(static_cast<std::int64_t>(ms));
    draw_rules(cluster, style, plan, choices);
  } else {
    style.is_paced = choices.chance("run.is_paced", mix.paced_percent * kPpmPerPercent);
    // Some storms stay dense, because a snapshot or a compaction needs many writes.
    if (style.is_drawn && choices.chance("load.follows_faults", 60 * kPpmPerPercent))
      style.load = RunStyle::Load::AroundFaults;
  }
  return style;
}

}  // namespace pawl::sim::external
