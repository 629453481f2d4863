#include "sim/run/campaign.h"

#include <algorithm>
#include <condition_variable>
#include <map>
#include <mutex>
#include <thread>

#include "sim/oracle/campaign_counts.h"

namespace pawl::sim {
namespace {

/// Who takes which seed, and the results that wait for their turn.
class Desk {
 public:
  explicit Desk(const CampaignSettings& settings) : settings_(settings) {}

  /// The next seed to run; false: there is none.
  bool take_seed(std::uint64_t& seed) {
    const std::scoped_lock lock(mutex_);
    if (taken_ < wanted_ && settings_.is_over()) {
      wanted_ = taken_;
      changed_.notify_one();
    }
    if (taken_ >= wanted_) return false;
    seed = settings_.first_seed + taken_++ * settings_.seed_stride;
    return true;
  }
  bool is_abandoned(std::uint64_t seed) {
    const std::scoped_lock lock(mutex_);
    return index_of(seed) >= wanted_;
  }
  void put(RunResult&& result) {
    const std::scoped_lock lock(mutex_);
    if (settings_.stops_at_violation && result.has_new_violation())
      wanted_ = std::min(wanted_, index_of(result.seed) + 1);
    results_.emplace(result.seed, std::move(result));
    changed_.notify_one();
  }
  /// Waits for the result of the next seed; false: all are out.
  bool next(RunResult& result) {
    std::unique_lock lock(mutex_);
    const std::uint64_t seed = settings_.first_seed + given_ * settings_.seed_stride;
    changed_.wait(lock, [&] { return results_.contains(seed) || given_ == wanted_; });
    if (given_ == wanted_) return false;
    ++given_;
    result = std::move(results_.extract(seed).mapped());
    return true;
  }

 private:
  std::uint64_t index_of(std::uint64_t seed) const {
    return (seed - settings_.first_seed) / settings_.seed_stride;
  }

  CampaignSettings settings_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::uint64_t, RunResult> results_;
  std::uint64_t taken_ = 0;
  std::uint64_t given_ = 0;
  /// How many of the seeds count.
  std::uint64_t wanted_ = settings_.run_count;
};

RunSettings settings_of_run(const CampaignSettings& settings, std::uint64_t seed) {
  RunSettings run;
  run.seed = seed;
  run.oracles_off = settings.oracles_off;
  run.trace = settings.trace;
  run.passed_violations_max = settings.passed_violations_max;
  return run;
}

void work(const RunnerSource& source, const CampaignSettings& settings, Desk& desk) {
  const Runner runner = source();
  for (std::uint64_t seed = 0; desk.take_seed(seed);) {
    RunSettings run = settings_of_run(settings, seed);
    if (settings.stops_at_violation) run.should_stop = [&] { return desk.is_abandoned(seed); };
    desk.put(runner(run));
  }
}

}  // namespace

void CampaignSum::add(const RunResult& result) {
  if (runs++ == 0) first_seed = result.seed;
  last_seed = result.seed;
  floors.add(result.floors);
  counts.add(result.counts);
  marks.add(result.marks, result.strikes);
  if (result.violation)
    ++violations;
  else if (!result.unknown.empty())
    ++unknown;
  if (!result.violation) performance.add(result.performance);
  events += result.events;
  acknowledged += result.figure("acknowledged");
  simulated_ms += result.simulated.ns / 1'000'000;
}

std::string CampaignSum::doubt() const {
  for (const std::string& reason :
       {floors.below(), never_succeeded(counts), rarely_answered(counts), never_struck(counts)})
    if (!reason.empty()) return reason;
  return {};
}

CampaignSum run_campaign(const RunnerSource& source, const CampaignSettings& settings,
                         const std::function<void(const RunResult&)>& take) {
  CampaignSum sum;
  const auto account = [&](const RunResult& result) {
    sum.add(result);
    take(result);
  };
  const std::uint64_t job_count = std::min<std::uint64_t>(settings.job_count, settings.run_count);
  if (job_count <= 1) {
    const Runner runner = source();
    for (std::uint64_t i = 0; i < settings.run_count && !settings.is_over(); ++i) {
      const RunResult result =
          runner(settings_of_run(settings, settings.first_seed + i * settings.seed_stride));
      account(result);
      if (settings.stops_at_violation && result.has_new_violation()) break;
    }
    return sum;
  }
  Desk desk(settings);
  std::vector<std::jthread> workers;
  for (std::uint64_t i = 0; i < job_count; ++i) workers.emplace_back([&] { work(source, settings, desk); });
  for (RunResult result; desk.next(result);) account(result);
  return sum;
}

}  // namespace pawl::sim
