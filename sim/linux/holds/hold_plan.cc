#include "sim/linux/holds/hold_plan.h"

#include <algorithm>
#include <utility>

#include "sim/linux/holds/function_coverage.h"
#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {

void HoldPlan::begin_step(std::int64_t now, bool may_hold) {
  const std::uint64_t tick_before = tick();
  now_ = now;
  if (stage_ == Stage::Waiting && may_hold) {
    stage_ = Stage::Holding;
    ticked_at_ = now;
    on_tick(0);
  } else if (stage_ == Stage::Holding && !may_hold) {
    stage_ = Stage::Over;
    for_next_turn_.clear();
    breakpoints_.remove_all(Breakpoints::kEntry);
    breakpoints_.remove_all(Breakpoints::kPoint);
  } else if (stage_ == Stage::Holding && tick() != tick_before) {
    on_tick(now - std::exchange(ticked_at_, now));
  }
}

std::uint64_t HoldPlan::tick() const { return static_cast<std::uint64_t>(now_ / kMillisecond); }

FunctionCoverage* HoldPlan::coverage() const { return static_cast<FunctionCoverage*>(settings_.coverage); }

void HoldPlan::add_file(CodeFile& file) {
  if (is_watching() && files_.insert(&file).second) on_file(file);
}

void HoldPlan::begin_turn() {
  ++turn_;
  for (const CodeAddress& where : std::exchange(for_next_turn_, {})) arm(where);
}

std::optional<std::size_t> HoldPlan::begin_hold(const Due& due) {
  const std::int64_t length = settings_.decide(due.name, due.length);
  if (length == 0) return std::nullopt;
  holds_.push_back({.name = due.name, .turn = turn_, .at = now_, .length = length});
  return holds_.size() - 1;
}

const Hold* HoldPlan::repeated_hold() const {
  const auto found = std::ranges::lower_bound(settings_.repeated, turn_, {}, &Hold::turn);
  return may_hold() && found != settings_.repeated.end() && found->turn == turn_ ? &*found : nullptr;
}

std::unique_ptr<HostHolds> make_host_holds(HoldSettings settings) {
  switch (settings.mode) {
    case HoldSettings::Mode::Drawn:
    case HoldSettings::Mode::DrawnAtPlaces: return make_drawn_holds(std::move(settings));
    case HoldSettings::Mode::Listed: return make_listed_holds(std::move(settings));
    default: return std::make_unique<HoldPlan>(std::move(settings));
  }
}

}  // namespace pawl::sim::external
