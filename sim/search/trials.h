#pragma once
// Tries runs, several at a time, until one fails in the way that is looked for.

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "sim/search/failure.h"

namespace pawl::sim {

/// A run to try.
struct Trial {
  std::uint64_t seed = 0;
  /// Null: the seed's.
  std::shared_ptr<const ChoiceList> choices;
  std::optional<Branch> branch;
};

/// The run that a list makes, of whatever seed.
inline Trial trial_of(ChoiceList list, std::uint64_t seed = 0) {
  return {seed, std::make_shared<const ChoiceList>(std::move(list)), std::nullopt};
}

/// How trials are made.
struct TrialSettings {
  RunnerSource source;
  std::uint32_t job_count = 1;
  std::string oracles_off;
  /// Asked before every run, on any thread: which share of the time is used up; from 1 on no more are begun.
  std::function<double()> spent = [] { return 0.0; };
  /// If set, the budget is also used up after so many runs.
  std::optional<std::uint64_t> runs_max{};
  /// A search may make so many runs for its essential steps, however long they take.
  std::uint64_t assured_runs = 0;
  /// This ends even those.
  std::function<bool()> is_stopped = [] { return false; };
  /// The runs are those of real programs. A trial then records its choices, so that it need not be made
  /// twice.
  bool are_runs_costly = false;
  /// Told now and then, on any thread, which share of the budget is used up, and by how many runs.
  std::function<void(double share, std::uint64_t runs)> show_share{};
};

/// A trial that has failed in the way that was sought.
struct RecordedTrial {
  std::shared_ptr<const ChoiceList> choices;
  std::uint64_t events_max = 0;
  RunResult result;
  Recording recording;
};

class Trials {
 public:
  explicit Trials(TrialSettings settings);

  /// The place of the first of `trials` that fails like this within `events_max` events; nothing: none does,
  /// or the time is over.
  std::optional<std::size_t> first_failing(std::span<const Trial> trials, const Failure& failure,
                                           std::uint64_t events_max);
  /// The run that first_failing() has just found, if that is this trial and runs are costly.
  std::optional<RecordedTrial> take_recorded(const Trial& trial);
  /// All that fail, in order; made() says how many were tried.
  std::vector<std::size_t> all_failing(std::span<const Trial> trials, const Failure& failure,
                                       std::uint64_t events_max);
  /// Makes one run whatever the time, and records its choices.
  RunResult record(const Trial& trial, Recording& recording);
  /// Makes one run whatever the time, as `more` says beside it.
  RunResult run(const Trial& trial, RunSettings more);

  /// Until the next call the time is over when this share of it is used up.
  void end_at(double share) { end_at_ = share < end_max_ ? share : end_max_; }
  /// The same, and no end_at() goes beyond it.
  void end_at_most_at(double share) { end_at_ = end_max_ = share; }
  /// Until the next call the budget lasts for at least this share of TrialSettings::assured_runs.
  void assure_runs(double share) {
    assured_ = static_cast<std::uint64_t>(share * static_cast<double>(settings_.assured_runs));
  }
  bool is_over() const { return is_over_after(charged_runs_); }
  /// The share of the time, or of TrialSettings::runs_max.
  double spent() const { return spent_after(charged_runs_); }
  bool has_assured_runs() const { return assured_ > 0; }
  bool are_runs_costly() const { return settings_.are_runs_costly; }
  std::uint64_t made() const { return made_; }
  std::uint64_t run_count() const { return run_count_; }
  std::uint32_t job_count() const { return settings_.job_count; }

 private:
  RunSettings settings_of(const Trial& trial, RunSettings more) const;
  double spent_after(std::uint64_t runs) const;
  bool is_over_after(std::uint64_t runs) const;
  enum class Wanted : std::uint8_t { First, All };
  std::vector<std::size_t> failing(std::span<const Trial> trials, const Failure& failure,
                                   std::uint64_t events_max, Wanted wanted);

  TrialSettings settings_;
  double end_at_ = 1;
  double end_max_ = 1;
  /// One for each job.
  std::vector<Runner> runners_;
  std::atomic<std::uint64_t> run_count_ = 0;
  /// Leaves out those that other jobs have begun beside an earlier trial that failed. So a budget of runs
  /// reaches equally far with any number of jobs.
  std::uint64_t charged_runs_ = 0;
  std::uint64_t assured_ = 0;
  std::optional<RecordedTrial> recorded_;
  /// Of the last trials.
  std::atomic<std::uint64_t> made_ = 0;
};

}  // namespace pawl::sim
