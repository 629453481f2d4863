#include "sim/programs/plan/rules.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/programs/plan/outages.h"
#include "sim/programs/plan/waiting_times.h"

namespace pawl::sim::external {
namespace {

using enum FaultKind;

/// The first recurring fault must take a server away, so that the others act.
constexpr std::array kOutageKinds{Partition,   Partition,   Partition,   Partition,
                                  StopProcess, StopProcess, KillProcess, HungDisk};
constexpr std::array kPartialKinds{CutLink,  CutLink,    HoldMessages, HoldMessages, HungDisk, HungDisk,
                                   SlowLink, StopThread, StopThread,   OneWay,       Reset,    KillProcess};
constexpr std::array kRuleKinds{Partition,   Partition,   Partition,    KillProcess,  KillProcess,
                                KillProcess, StopProcess, StopThread,   HungDisk,     CutLink,
                                OneWay,      Reset,       HoldMessages, HoldMessages, Crash};
/// Where no failover shows, a run takes one of these for its length. Short ones cost less, and come more
/// often.
constexpr std::array<std::int64_t, 12> kUsualScalesMs{1'000, 1'000, 1'500, 2'000,  2'000,  3'000,
                                                      4'000, 6'000, 8'000, 16'000, 32'000, 60'000};
/// No fault of a scenario without long outages lasts longer than those of a storm.
constexpr std::int64_t kStormFaultMs = 3'000;
/// A system needs little longer to recover from an outage of a minute than from one of this length.
constexpr std::int64_t kGuessedPauseScaleMsMax = 8'000;
constexpr Range kRunMs{8'000, 240'000};
/// The streams of the scenario's own faults have lower places.
constexpr std::uint32_t kFirstPlace = 101;

template <class Table>
auto draw_from(const char* label, const Table& table, Stream& choices) {
  return table[choices.choose(label, table.size(), 0)];
}

/// Both ends are in tenths of the scale.
Range tenths(std::int64_t scale_ms, std::int64_t least, std::int64_t most) {
  return {1 + scale_ms * least / 10, 1 + scale_ms * most / 10};
}

FaultPlan draw_rule(std::int64_t scale_ms, std::int64_t pause_scale_ms, Stream& choices) {
  FaultPlan rule{
      .kind = draw_from("rule.kind", kRuleKinds, choices),
      .every_ms = draw_from("rule.pause", std::array{Range{1, 50}, tenths(pause_scale_ms, 5, 20)}, choices),
      .signals = {std::string(kAnySignal)}};
  // Quick restarts find more, because messages for the old process are still under way.
  const bool is_short =
      choices.chance("rule.is_short", rule.kind == KillProcess || rule.kind == Crash ? 600'000 : 200'000);
  rule.lasts_ms = is_short ? tenths(scale_ms, 0, 5) : tenths(scale_ms, 5, 30);
  rule.delay_ms = draw_from(
      "rule.delay",
      std::array{Range{0, 0}, Range{0, 0}, Range{1, 10}, Range{10, 100}, tenths(pause_scale_ms, 1, 10)},
      choices);
  rule.peer_ppm = choices.chance("rule.takes_peer", 250'000) ? 1'000'000 : 0;
  return rule;
}

std::string range_text(Range ms) {
  return ms.min == ms.max ? fmt::format("{} ms", ms.min) : fmt::format("{} to {} ms", ms.min, ms.max);
}

}  // namespace

void draw_rules(const Cluster& cluster, RunStyle& style, PlainPlan& plan, Stream& choices) {
  const RunMix& mix = cluster.mix;
  // The drivers need only outlast the scenario's outages, and a length that the scenario has set stays.
  const std::int64_t longest_ms =
      mix.outage_percent > 0 ? std::ranges::max(mix.outage_ms, {}, &Range::max).max : kStormFaultMs;
  const bool has_fixed_length = mix.pace_wait.ns == 0;
  std::int64_t scale_ms =
      style.failover ? in_ms(*style.failover) : draw_from("rules.scale", kUsualScalesMs, choices);
  // A failure detector of one server may wait much longer than that of the cluster.
  if (style.failover && choices.chance("rules.are_long", 150'000)) scale_ms *= 3;
  scale_ms =
      std::min({scale_ms, longest_ms * 2 / 3, has_fixed_length ? in_ms(plan.span.faults) / 3 : scale_ms});
  style.scale = milliseconds(scale_ms);
  const std::int64_t pause_scale_ms = style.failover ? scale_ms : std::min(scale_ms, kGuessedPauseScaleMsMax);

  // A pause that is too short for the old leader to catch up leaves the logs unequal for the next election.
  const Range pause_ms =
      choices.chance("rules.have_no_pause", 350'000) ? Range{1, 100} : tenths(pause_scale_ms, 2, 12);
  if (choices.chance("rules.end_at_failover", 750'000))
    style.outage_after_failover_ms =
        choices.chance("rules.end_at_once", 400'000) ? Range{0, 50} : tenths(scale_ms, 1, 6);
  std::vector<FaultPlan> faults;
  const auto add_recurring = [&](FaultKind kind) {
    faults.push_back({.kind = kind,
                      .every_ms = faults.empty() ? pause_ms : tenths(pause_scale_ms, 2, 12),
                      .lasts_ms = tenths(scale_ms, 12, 22),
                      .leader_ppm = 750'000,
                      .cuts_one_host = true});
  };
  add_recurring(draw_from("rules.outage", kOutageKinds, choices));
  if (choices.chance("rules.have_partial_fault", 600'000))
    add_recurring(draw_from("rules.partial_fault", kPartialKinds, choices));
  for (const std::uint64_t ppm : {950'000U, 450'000U, 200'000U})
    if (FaultPlan rule = draw_rule(scale_ms, pause_scale_ms, choices); choices.chance("has_rule", ppm))
      faults.push_back(std::move(rule));
  for (std::uint32_t place = kFirstPlace; FaultPlan & fault : faults) {
    fault.place = place++;
    fault.lasts_ms = {std::min(fault.lasts_ms.min, longest_ms), std::min(fault.lasts_ms.max, longest_ms)};
    style.outage = std::max(style.outage, milliseconds(fault.lasts_ms.max));
  }
  std::erase_if(plan.faults, [](const FaultPlan& fault) { return !fault.is_rule(); });
  plan.faults.insert(plan.faults.end(), faults.begin(), faults.end());
  plan.expect.faults_min = 0;
  const std::int64_t length_ms =
      std::clamp(style.failover ? 12 * scale_ms : 2 * scale_ms + 5 * pause_scale_ms, kRunMs.min, kRunMs.max);
  set_fault_time(cluster, has_fixed_length ? plan.span.faults : milliseconds(length_ms), plan);

  style.watches_sites = choices.chance("rules.watch_sites", 400'000);
  style.calls_struck_host = choices.chance("load.calls_struck_host", 300'000);
  style.has_burst = choices.chance("load.has_burst", 120'000);
  style.load = choices.chance("load.has_silences", 250'000) ? RunStyle::Load::WithSilences
                                                            : RunStyle::Load::AroundFaults;
}

/// A stopped thread cannot be woken, and a killed process has its own time to start again.
bool ends_after_failover(const RunStyle& style, const FaultPlan& fault) {
  return style.outage_after_failover_ms && fault.place >= kFirstPlace &&
         (fault.kind == Partition || fault.kind == StopProcess || fault.kind == HungDisk);
}

std::string rules_text(const RunStyle& style, const PlainPlan& plan) {
  std::string text = style.failover ? fmt::format("a failover takes {} ms", in_ms(*style.failover))
                                    : std::string("no failover has shown");
  for (const FaultPlan& fault : plan.faults) {
    text += fmt::format("; {} for {}", name_of(fault.kind), range_text(fault.lasts_ms));
    text += fault.is_rule() ? fmt::format("{}, {} after a signal", fault.peer_ppm > 0 ? " of a peer" : "",
                                          range_text(fault.delay_ms))
                            : fmt::format(", with pauses of {}", range_text(fault.every_ms));
  }
  if (style.outage_after_failover_ms && style.failover)
    text += fmt::format("; outages end {} after a failover", range_text(*style.outage_after_failover_ms));
  return text;
}

}  // namespace pawl::sim::external
