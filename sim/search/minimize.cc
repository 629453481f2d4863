#include "sim/search/minimize.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/oracle/builtin.h"
#include "sim/search/hold_places.h"
#include "sim/search/hush.h"
#include "sim/search/reduce.h"
#include "sim/search/saved_faults.h"
#include "sim/search/shorten.h"

namespace pawl::sim {
namespace {

/// A run of so few choices is not searched again.
constexpr std::uint64_t kSmallEnough = 5;
/// So many can be tried one by one.
constexpr std::uint64_t kLeftOutQuickly = 100;
/// In a louder run whatever is left out moves all that follows: that is tried when nothing else helps.
constexpr std::uint64_t kWorthLeavingOut = 2000;
/// The share of the time that searching has, and then leaving out.
constexpr double kTurn = 0.1;
/// A person reads so many at a glance. For a run of more, all begins anew so often.
constexpr std::uint64_t kAtAGlance = 20;
constexpr int kDescentsMax = 6;
/// Of the time, for a run that also has operations to remove.
constexpr double kShareBeforeShortening = 0.6;
/// Fewer runs that bring nothing say nothing.
constexpr std::uint64_t kRunsInVainMax = 400;

/// Each round begins from a smaller run with fewer labels that matter, and so finds what the one before could
/// not.
void descend(const MinimizeSettings& settings, Trials& trials, std::uint64_t& next_seed, Smallest& smallest) {
  std::uint64_t gained_at = trials.run_count();
  for (int stuck = 0; !trials.is_over() && trials.run_count() < gained_at + kRunsInVainMax;) {
    const std::uint64_t size = smallest.size();
    trials.end_at(settings.trials.spent() + kTurn);
    if (settings.show) settings.show("trying simpler runs", smallest, trials.run_count());
    search_hushed(trials, next_seed, smallest);
    trials.end_at(smallest.size() > kLeftOutQuickly ? settings.trials.spent() + kTurn : 1);
    if (settings.show) settings.show("removing choices", smallest, trials.run_count());
    if (smallest.size() <= kWorthLeavingOut || stuck == 1) leave_out(trials, smallest);
    trials.end_at(1);
    stuck = smallest.size() == size ? stuck + 1 : 0;
    if (smallest.size() * 10 <= size * 9) gained_at = trials.run_count();
    if (smallest.size() <= kSmallEnough || (stuck > 0 && size <= kAtAGlance)) return;
  }
}

/// The checker sees a history only when the run is over. Finds the first event after which it rejects the
/// history, and ends the run there.
void cut_after_counterexample(Trials& trials, Smallest& smallest) {
  if (smallest.failure.about != kRejectedHistory) return;
  std::uint64_t accepted = 0;
  const auto try_cut = [&](std::uint64_t event) {
    if (event <= accepted || event >= smallest.result.events) return;
    if (auto cut = record_prefix(trials, trial_of(smallest.choices), smallest, event))
      smallest = *std::move(cut);
    else
      accepted = event;
  };
  // These two usually make the bisection unnecessary.
  try_cut(smallest.result.violation->step);
  try_cut(smallest.result.events - 1);
  while (accepted + 1 < smallest.result.events) try_cut(std::midpoint(accepted, smallest.result.events));
}

/// Adds the choice that makes a replay end where the run was cut.
void save_cut(Trials& trials, Smallest& smallest) {
  if (!smallest.is_cut || smallest.failure.about != kRejectedHistory) return;
  ChoiceList choices = smallest.choices;
  choices.streams[kEarlyCheckStream][{kEarlyCheckLabel, 0}] = {smallest.result.events, 0};
  if (auto run = record_prefix(trials, trial_of(std::move(choices)), smallest, kEventsMax))
    smallest = *std::move(run);
}

}  // namespace

std::expected<Minimized, std::string> minimize(const MinimizeSettings& settings) {
  Trials trials(settings.trials);
  Smallest smallest;
  smallest.result = trials.record(settings.start, smallest.recording);
  if (!smallest.result.violation)
    return std::unexpected("the run has no violation: there is nothing to minimise");
  smallest.seed = settings.start.seed;
  smallest.failure = failure_of(*smallest.result.violation);
  smallest.choices = sparse_list(smallest.recording);

  Minimized minimized;
  for (const auto& [stream, choices] : smallest.recording) minimized.choices_at_first += choices.size();
  minimized.size_at_first = smallest.size();
  minimized.events_at_first = smallest.result.events;
  smallest.events_max = smallest.result.events;
  if (settings.show) settings.show("shortening the run", smallest, trials.run_count());
  cut_after_counterexample(trials, smallest);
  // Saving a few choices is not worth a much longer timeline.
  smallest.events_max = std::min(smallest.events_max, 2 * smallest.result.events);
  // Perhaps nothing at all needs to happen.
  const std::vector<Trial> quiet{trial_of({})};
  if (!lists_needs(smallest.choices) &&
      trials.first_failing(quiet, smallest.failure, events_allowed(smallest)))
    keep_if_smaller(trials, quiet.front(), smallest);
  std::uint64_t next_seed = settings.start.seed;
  if (settings.show) settings.show("narrowing down holds", smallest, trials.run_count());
  narrow_hold_places(trials, next_seed, smallest);
  // A descent may come by luck to where failures are rare, and never leave.
  const Smallest first = smallest;
  remove_noise(trials, smallest);
  const bool can_shorten = has_needs(smallest);
  if (can_shorten) trials.end_at_most_at(kShareBeforeShortening);
  // Short runs are cheap, so a failure that needs little noise is shortened first.
  if (!can_shorten || (smallest.size() > kLeftOutQuickly && !lists_needs(smallest.choices))) {
    descend(settings, trials, next_seed, smallest);
    for (int i = 1; i < kDescentsMax && smallest.size() > kAtAGlance && !trials.is_over(); ++i) {
      Smallest other = first;
      descend(settings, trials, next_seed, other);
      if (other.size() < smallest.size()) smallest = std::move(other);
    }
  }
  trials.end_at_most_at(1);
  if (can_shorten) {
    if (settings.show) settings.show("removing operations and time", smallest, trials.run_count());
    cut_after_counterexample(trials, smallest);
    shorten(trials, smallest);
    if (settings.show) settings.show("removing choices", smallest, trials.run_count());
    leave_out(trials, smallest);
  }
  if (settings.show) settings.show("shrinking values", smallest, trials.run_count());
  bring_near(trials, smallest);
  minimized.was_cut_short = trials.is_over();
  name_kills_by_site(trials, smallest);
  cut_after_counterexample(trials, smallest);
  save_cut(trials, smallest);
  minimized.faults = run_and_list_faults(trials, trial_of(smallest.choices)).faults;
  minimized.runs = trials.run_count();
  minimized.smallest = std::move(smallest);
  return minimized;
}

}  // namespace pawl::sim
