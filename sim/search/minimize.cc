#include "sim/search/minimize.h"

#include <algorithm>
#include <numeric>
#include <utility>

#include "sim/choice/trial_choices.h"
#include "sim/oracle/builtin.h"
#include "sim/search/hold_places.h"
#include "sim/search/hush.h"
#include "sim/search/reduce.h"
#include "sim/search/saved_faults.h"
#include "sim/search/shorten.h"
#include "sim/search/whole_faults.h"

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
/// A search over fresh seeds is worth beginning if the budget has so many runs.
constexpr double kRunsForDescent = 200;
/// The shares of the budget after which each step ends. The last few runs confirm and tell the result.
constexpr double kShareForFaults = 0.5;
constexpr double kShareForHolds = 0.7;
constexpr double kShareForTrials = 0.85;

/// Each round begins from a smaller run with fewer labels that matter, and so finds what the one before could
/// not.
void descend(const MinimizeSettings& settings, Trials& trials, std::uint64_t& next_seed, Smallest& smallest) {
  std::uint64_t gained_at = trials.run_count();
  for (int stuck = 0; !trials.is_over() && trials.run_count() < gained_at + kRunsInVainMax;) {
    const std::uint64_t size = smallest.size();
    trials.end_at(trials.spent() + kTurn);
    if (settings.show) settings.show("trying simpler runs", smallest);
    search_hushed(trials, next_seed, smallest);
    trials.end_at(smallest.size() > kLeftOutQuickly ? trials.spent() + kTurn : 1);
    if (settings.show) settings.show("removing choices", smallest);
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
  if (trials.are_runs_costly() && !is_worth_cutting(trials, smallest.result)) return;
  // These two usually make the bisection unnecessary.
  try_cut(smallest.result.violation->step);
  if (trials.are_runs_costly()) return;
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

class Minimizer {
 public:
  explicit Minimizer(const MinimizeSettings& settings) : settings_(settings), trials_(settings.trials) {}

  std::expected<Minimized, std::string> minimize() {
    smallest_.result = trials_.record(settings_.start, smallest_.recording);
    if (!smallest_.result.violation)
      return std::unexpected("the run has no violation: there is nothing to minimise");
    smallest_.seed = settings_.start.seed;
    smallest_.failure = failure_of(*smallest_.result.violation);
    smallest_.choices = sparse_list(smallest_.recording);

    Minimized minimized;
    for (const auto& [stream, choices] : smallest_.recording) minimized.choices_at_first += choices.size();
    minimized.size_at_first = smallest_.size();
    minimized.events_at_first = smallest_.result.events;
    show("shortening the run");
    cut_after_counterexample(trials_, smallest_);
    // Saving a few choices is not worth a much longer timeline.
    smallest_.events_max = 2 * smallest_.result.events;
    minimized.was_cut_short = trials_.are_runs_costly() ? shrink_programs() : shrink_choices(minimized);
    cut_after_counterexample(trials_, smallest_);
    save_cut(trials_, smallest_);
    FaultyRun last = run_and_list_faults(trials_, trial_of(smallest_.choices));
    minimized.faults = std::move(last.faults);
    minimized.story = std::move(last.story);
    if (fails(last.result, smallest_.failure)) smallest_.result.violation = std::move(last.result.violation);
    minimized.runs = trials_.run_count();
    minimized.smallest = std::move(smallest_);
    return minimized;
  }

 private:
  void show(std::string_view doing) const {
    if (settings_.show) settings_.show(doing, smallest_);
  }

  /// This and the next return whether the budget has ended them.
  bool shrink_choices(const Minimized& first) {
    smallest_.events_max = std::min(smallest_.events_max, first.events_at_first);
    // Perhaps nothing at all needs to happen.
    const std::vector<Trial> quiet{trial_of({})};
    if (trials_.first_failing(quiet, smallest_.failure, events_allowed(smallest_)))
      keep_if_smaller(trials_, quiet.front(), smallest_);
    const Smallest noisy = smallest_;
    remove_noise(trials_, smallest_);
    descend_repeatedly(noisy);
    show("shrinking values");
    bring_near(trials_, smallest_);
    return trials_.is_over();
  }

  bool shrink_programs() {
    const Smallest first = smallest_;
    const bool is_hasty = skip_final_wait();
    bool was_cut_short = shrink_essentials();
    if (is_hasty && !confirm_with_final_wait()) {
      // The replicas would have caught up in what was taken for a smaller failure.
      smallest_ = first;
      runs_before_ = trials_.run_count();
      was_cut_short = shrink_essentials();
    }
    // What is left shortens only the list of choices, so it gets no assured runs.
    trials_.assure_runs(0);
    trials_.end_at(1);
    show("removing choices");
    leave_out(trials_, smallest_);
    show("shrinking values");
    bring_near(trials_, smallest_);
    return was_cut_short;
  }

  /// Removes what a person would have to read: holds, faults, time and operations.
  bool shrink_essentials() {
    assure(kShareForFaults);
    show("trying the run without holds");
    remove_all_holds(trials_, smallest_);
    show("removing faults");
    leave_out_faults(trials_, smallest_);
    assure(kShareForHolds);
    name_kills_by_site(trials_, smallest_);
    strike_first_visits(trials_, smallest_);
    show("narrowing down holds");
    narrow_hold_places(trials_, next_seed_, smallest_);
    assure(kShareForTrials);
    show("removing noise");
    const Smallest noisy = smallest_;
    remove_noise(trials_, smallest_);
    // Short runs are cheap, so a failure that needs little noise is shortened first.
    if (smallest_.size() > kLeftOutQuickly && !lists_needs(smallest_.choices) && has_many_runs_left())
      descend_in_part(noisy);
    show("removing operations and time");
    shorten(trials_, smallest_);
    show("removing faults");
    if (faults_of(smallest_).size() > 1) leave_out_faults(trials_, smallest_);
    if (!trials_.is_over()) name_kills_by_site(trials_, smallest_);
    return trials_.is_over();
  }

  void assure(double share) {
    const auto assured = static_cast<double>(std::max<std::uint64_t>(settings_.trials.assured_runs, 1));
    trials_.assure_runs(share + static_cast<double>(runs_before_) / assured);
    trials_.end_at(share);
  }

  bool has_many_runs_left() const {
    return trials_.spent() * kRunsForDescent < static_cast<double>(trials_.run_count());
  }

  /// Fresh seeds may bring other faults, so this result counts only if it has no more of them.
  void descend_in_part(const Smallest& noisy) {
    const Smallest before = smallest_;
    trials_.assure_runs(0);
    trials_.end_at_most_at(kShareBeforeShortening);
    descend_repeatedly(noisy);
    trials_.end_at_most_at(1);
    assure(kShareForTrials);
    if (faults_of(smallest_).size() > faults_of(before).size()) smallest_ = before;
  }

  /// A descent may come by luck to where failures are rare, and never leave.
  void descend_repeatedly(const Smallest& noisy) {
    descend(settings_, trials_, next_seed_, smallest_);
    for (int i = 1; i < kDescentsMax && smallest_.size() > kAtAGlance && !trials_.is_over(); ++i) {
      Smallest other = noisy;
      descend(settings_, trials_, next_seed_, other);
      if (other.size() < smallest_.size()) smallest_ = std::move(other);
    }
  }

  /// Returns whether the run has such a wait.
  bool skip_final_wait() {
    if (smallest_.failure.about != kRejectedHistory) return false;
    for (const auto& [stream, choices] : smallest_.recording) {
      if (std::ranges::count(choices, kSkipsFinalWait, &Choice::label) == 0) continue;
      smallest_.choices.streams[stream][{kSkipsFinalWait, 0}] = {1, 0};
      return true;
    }
    return false;
  }

  bool confirm_with_final_wait() {
    show("confirming the result");
    ChoiceList patient = smallest_.choices;
    for (auto& [stream, choices] : patient.streams) choices.erase({kSkipsFinalWait, 0});
    if (patient.size() == smallest_.size()) return true;
    auto run = record_prefix(trials_, trial_of(std::move(patient)), smallest_, kEventsMax);
    if (!run) return false;
    smallest_ = *std::move(run);
    return true;
  }

  const MinimizeSettings& settings_;
  Trials trials_;
  Smallest smallest_;
  std::uint64_t next_seed_ = settings_.start.seed;
  /// Those of a first attempt whose result was not confirmed.
  std::uint64_t runs_before_ = 0;
};

}  // namespace

std::expected<Minimized, std::string> minimize(const MinimizeSettings& settings) {
  return Minimizer(settings).minimize();
}

}  // namespace pawl::sim
