#include "sim/search/trials.h"

#include <algorithm>
#include <mutex>
#include <thread>
#include <utility>

namespace pawl::sim {

Trials::Trials(TrialSettings settings) : settings_(std::move(settings)) {
  settings_.job_count = std::max(settings_.job_count, 1U);
  for (std::uint32_t i = 0; i < settings_.job_count; ++i) runners_.push_back(settings_.source());
}

double Trials::spent_after(std::uint64_t runs) const {
  const double of_runs =
      settings_.runs_max ? static_cast<double>(runs) / static_cast<double>(*settings_.runs_max) : 0;
  return std::max(settings_.spent(), of_runs);
}

bool Trials::is_over_after(std::uint64_t runs) const {
  const double share = spent_after(runs);
  const double of_assured =
      assured_ == 0 ? 1 : static_cast<double>(runs) / static_cast<double>(settings_.assured_runs);
  if (settings_.show_share) settings_.show_share(std::min(share, of_assured), run_count_);
  return settings_.is_stopped() || (share >= end_at_ && runs >= assured_);
}

std::vector<std::size_t> Trials::failing(std::span<const Trial> trials, const Failure& failure,
                                         std::uint64_t events_max, Wanted wanted) {
  made_ = 0;
  recorded_.reset();
  const bool records = settings_.are_runs_costly && wanted == Wanted::First;
  std::mutex mutex;
  std::vector<std::size_t> found;
  std::atomic<std::size_t> next = 0;
  // Behind the first that fails no other need be tried; those before it are under way.
  std::atomic<std::size_t> end = trials.size();
  const auto work = [&](const Runner& runner) {
    for (std::size_t i = next++; i < end && !is_over_after(charged_runs_ + i); i = next++) {
      Recording recording;
      RunSettings run = settings_of(trials[i], {});
      run.events_max = events_max;
      if (records) run.record = &recording;
      // A trial can take much longer than the failing run did.
      run.should_stop = [&, i] {
        return (records && i > end) ||
               (is_over_after(charged_runs_ + i) && (settings_.is_stopped() || settings_.spent() >= 1));
      };
      ++run_count_;
      RunResult result = runner(run);
      if (result.was_interrupted) continue;
      ++made_;
      if (!fails(result, failure)) continue;
      const std::scoped_lock lock(mutex);
      found.push_back(i);
      if (wanted != Wanted::First || i > end) continue;
      end = i;
      if (records) recorded_ = {trials[i].choices, events_max, std::move(result), std::move(recording)};
    }
  };
  const std::size_t workers = std::min<std::size_t>(runners_.size(), trials.size());
  if (workers <= 1) {
    work(runners_.front());
  } else {
    std::vector<std::jthread> threads;
    for (std::size_t i = 0; i < workers; ++i) threads.emplace_back([&, i] { work(runners_[i]); });
  }
  std::ranges::sort(found);
  charged_runs_ += wanted == Wanted::First && !found.empty() ? found.front() + 1 : made_.load();
  return found;
}

std::optional<std::size_t> Trials::first_failing(std::span<const Trial> trials, const Failure& failure,
                                                 std::uint64_t events_max) {
  const std::vector<std::size_t> found = failing(trials, failure, events_max, Wanted::First);
  return found.empty() ? std::nullopt : std::optional(found.front());
}

std::optional<RecordedTrial> Trials::take_recorded(const Trial& trial) {
  if (!recorded_ || trial.choices == nullptr || recorded_->choices != trial.choices) return std::nullopt;
  return std::exchange(recorded_, std::nullopt);
}

std::vector<std::size_t> Trials::all_failing(std::span<const Trial> trials, const Failure& failure,
                                             std::uint64_t events_max) {
  return failing(trials, failure, events_max, Wanted::All);
}

RunResult Trials::record(const Trial& trial, Recording& recording) {
  recording.clear();
  RunSettings more;
  more.record = &recording;
  return run(trial, std::move(more));
}

RunResult Trials::run(const Trial& trial, RunSettings more) {
  ++run_count_;
  ++charged_runs_;
  return runners_.front()(settings_of(trial, std::move(more)));
}

RunSettings Trials::settings_of(const Trial& trial, RunSettings more) const {
  more.seed = trial.seed;
  more.choices = trial.choices.get();
  more.branch = trial.branch;
  more.oracles_off = settings_.oracles_off;
  more.is_trial = true;
  return more;
}

}  // namespace pawl::sim
