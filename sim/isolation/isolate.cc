#include "sim/isolation/isolate.h"

#include <errno.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <condition_variable>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <ctime>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <system_error>

#include "sim/base/exit_code.h"
#include "sim/base/strings.h"
#include "sim/isolation/child_activity.h"
#include "sim/isolation/remote_run.h"
#include "sim/oracle/builtin.h"

namespace pawl::sim {
namespace {

using isolation::Worker;

std::atomic<std::int64_t> g_worker_cpu_ns = 0;

/// The line in which a sanitizer, assert() or std::terminate says what went wrong; empty if there is none.
std::string diagnostic_line(std::string_view text) {
  for (const char* marker : {"SUMMARY: ", "runtime error: ", "Assertion ", "what(): ", "terminate called"}) {
    const std::size_t at = text.rfind(marker);
    if (at != std::string_view::npos) return single_line(text.substr(at, text.find('\n', at) - at));
  }
  return {};
}

std::string crash_detail(const Worker::Outcome& outcome, RunProgress::Stage stage) {
  std::string detail = outcome.death.empty() ? "the worker's memory was corrupted" : outcome.death;
  if (outcome.has_timed_out) detail = "a step did not finish within --step-timeout";
  if (outcome.has_timed_out && outcome.was_child_endless)
    detail +=
        ": the program repeats one state, and keeps running without waiting for input or for time to pass";
  if (!outcome.child_activity.empty())
    return fmt::format("{}; {}", detail, single_line(outcome.child_activity));
  if (stage == RunProgress::Stage::Start) detail += " at startup";
  if (stage == RunProgress::Stage::Check) detail += " while checking or cleaning up the run";
  const std::string line = diagnostic_line(outcome.standard_error);
  return line.empty() ? detail : fmt::format("{}: {}", detail, line);
}

std::string slow_step_text(const Worker::Outcome& outcome) {
  return fmt::format(
      "a step did not finish within {} times --step-timeout; raise that if the program is only slow; {}",
      isolation::kChildTimeoutFactor,
      outcome.child_activity.empty() ? "the simulator itself was busy" : single_line(outcome.child_activity));
}

/// Only the kernel sends SIGKILL unasked.
bool lacked_memory(const Worker::Outcome& outcome) {
  return !outcome.has_timed_out &&
         (outcome.fatal_signal == SIGKILL || outcome.standard_error.contains("what():  std::bad_alloc"));
}

RunResult empty_result(std::uint64_t seed) {
  RunResult result;
  result.seed = seed;
  result.marks.resize(marks::names().size());
  result.strikes.resize(marks::names().size() * kPhasesMax);
  return result;
}

RunResult interrupted_result(std::uint64_t seed, std::uint64_t events, SimTime at) {
  RunResult result = empty_result(seed);
  result.events = events;
  result.simulated = at - SimTime{};
  result.was_interrupted = true;
  result.unknown =
      fmt::format("the run was interrupted after {} events and {} simulated ms, before it could end", events,
                  at.ns / 1'000'000);
  return result;
}

/// Without a worker to kill, the run is left between two events.
RunResult run_in_process(const Runner& runner, RunSettings settings) {
  if (!settings.should_stop) return runner(settings);
  struct Interrupted {};
  constexpr std::uint64_t kEventsPerLook = 16;
  std::uint64_t events = 0;
  std::optional<SimTime> stopped_at;
  settings.progress = [&, outer = settings.progress](const RunProgress& progress) {
    if (outer) outer(progress);
    if (progress.stage != RunProgress::Stage::Event) return;
    if (++events % kEventsPerLook != 0 || !settings.should_stop()) return;
    stopped_at = progress.at;
    throw Interrupted();
  };
  RunResult result = runner(settings);
  return stopped_at ? interrupted_result(settings.seed, events, *stopped_at) : result;
}

/// No other seed or search could do better, and no verdict may be given.
RunResult exit_if_unsupported(RunResult result) {
  if (!result.is_unsupported) return result;
  static std::mutex first_only;
  first_only.lock();
  std::fflush(stdout);
  fmt::print(stderr, "{}{}: {}\n", isatty(STDERR_FILENO) == 1 ? "\r\033[K" : "",
             program_invocation_short_name, result.unknown);
  std::quick_exit(kDamaged);
}

bool can_add(const std::vector<std::string>& remedies, const std::string& remedy) {
  constexpr std::size_t kRemediesMax = 3;
  return !remedy.empty() && remedies.size() < kRemediesMax && std::ranges::count(remedies, remedy) == 0;
}

class WorkerPool {
 public:
  WorkerPool(const RunnerSource& source, std::uint32_t size, std::chrono::nanoseconds step_timeout)
      : step_timeout_(step_timeout) {
    const Worker::Job job = [source, runner = Runner()](std::string_view request,
                                                        isolation::SharedLog& output,
                                                        isolation::Heartbeat& heartbeat) mutable {
      if (!runner) runner = source();
      isolation::execute_request(runner, request, output, heartbeat);
    };
    for (std::uint32_t i = 0; i < size; ++i) idle_.push_back(&workers_.emplace_back(job));
  }

  Worker* acquire() {
    std::unique_lock lock(mutex_);
    released_.wait(lock, [this] { return !idle_.empty(); });
    Worker* worker = idle_.back();
    idle_.pop_back();
    return worker;
  }

  void release(Worker* worker) {
    worker->stop();
    const std::scoped_lock lock(mutex_);
    idle_.push_back(worker);
    released_.notify_one();
  }

  RunResult run(Worker& worker, const RunSettings& settings) {
    const Worker::Outcome outcome = submit(worker, settings);
    isolation::RunOutput output = isolation::decode_output(outcome.output, settings);
    if (output.result) return std::move(*output.result);
    RunResult result = result_of_death(worker, settings, outcome, output);
    result.add_earlier_violations(std::move(output.passed_violations));
    return result;
  }

 private:
  RunResult result_of_death(Worker& worker, const RunSettings& settings, const Worker::Outcome& outcome,
                            const isolation::RunOutput& output) {
    if (outcome.was_stopped) return interrupted_result(settings.seed, output.events, output.last.at);
    if (lacked_memory(outcome)) {
      RunResult result = empty_result(settings.seed);
      result.unknown = fmt::format("a worker was {}, probably because {}", outcome.death, kOutOfMemory);
      result.is_unsupported = true;
      return result;
    }
    RunResult result = run_until_crash(worker, settings, output);
    result.events = output.events;
    result.simulated = output.last.at - SimTime{};
    result.hash = {output.last.hash, output.events};
    result.unknown.clear();
    result.floors.clear();
    result.counts.clear();
    result.fit = {};
    const std::string detail = crash_detail(outcome, output.last.stage);
    // The code under test then runs in other processes, so the worker's own crash is not its fault.
    if (outcome.has_children && !(outcome.has_timed_out && outcome.was_child_endless)) {
      result.unknown =
          outcome.has_timed_out ? slow_step_text(outcome) : "the simulator itself has failed: " + detail;
      return result;
    }
    result.violation = Violation{.oracle = std::string(kCrashRule.name),
                                 .detail = detail,
                                 .step = output.events,
                                 .at = output.last.at,
                                 .node = HostId{output.last.node},
                                 .is_of_answer = output.last.kind == EventKind::ReplyArrives,
                                 .rule = std::string(kCrashRule.text),
                                 .about = without_number_words(detail)};
    return result;
  }

  Worker::Outcome submit(Worker& worker, const RunSettings& settings) {
    const bool is_of_seed = settings.choices == nullptr && !settings.branch;
    std::vector<std::string> remedies;
    std::unique_lock lock(mutex_);
    if (const auto known = remedies_.find({settings.seed, settings.at_site});
        is_of_seed && known != remedies_.end())
      remedies = known->second;
    lock.unlock();
    while (true) {
      Worker::Outcome outcome = attempt(worker, settings, remedies);
      const bool is_last = !can_add(remedies, outcome.remedy);
      const std::scoped_lock again(mutex_);
      has_seen_hang_ = has_seen_hang_ || (is_last && outcome.has_timed_out);
      if (is_last) return outcome;
      remedies.push_back(outcome.remedy);
      if (is_of_seed) remedies_[{settings.seed, settings.at_site}] = remedies;
    }
  }

  Worker::Outcome attempt(Worker& worker, const RunSettings& settings,
                          const std::vector<std::string>& remedies) {
    const auto would_retry = [&](const std::string& remedy) { return can_add(remedies, remedy); };
    Worker::Outcome outcome = worker.run(isolation::encode_request(settings, remedies),
                                         {timeout_of(settings), settings.should_stop, would_retry});
    g_worker_cpu_ns += outcome.cpu_time.count();
    if (!settings.is_trial)
      std::fwrite(outcome.standard_error.data(), 1, outcome.standard_error.size(), stderr);
    const std::scoped_lock lock(mutex_);
    slowest_step_ = std::max(slowest_step_, outcome.slowest_step);
    return outcome;
  }

  /// Minimising a hang repeats it many times, so trials give up sooner once the full timeout has passed once.
  std::chrono::nanoseconds timeout_of(const RunSettings& settings) {
    const std::scoped_lock lock(mutex_);
    if (!settings.is_trial || !has_seen_hang_) return step_timeout_;
    return std::min(step_timeout_, slowest_step_ * 4 + std::chrono::milliseconds(100));
  }

  /// The story and the history died with the worker. A run that stops just before the crash recovers them.
  RunResult run_until_crash(Worker& worker, const RunSettings& settings, const isolation::RunOutput& crash) {
    if (settings.story == nullptr && !settings.keep_history) return empty_result(settings.seed);
    RunSettings prefix = settings;
    prefix.trace = nullptr;
    prefix.progress = nullptr;
    prefix.record = nullptr;
    prefix.checkpoints = {};
    prefix.is_trial = true;
    prefix.stop_before_event = crash.events + (crash.last.stage == RunProgress::Stage::Check ? 1 : 0);
    return isolation::decode_output(submit(worker, prefix).output, prefix)
        .result.value_or(empty_result(settings.seed));
  }

  std::chrono::nanoseconds step_timeout_;
  std::deque<Worker> workers_;
  std::mutex mutex_;
  std::condition_variable released_;
  std::vector<Worker*> idle_;
  /// By seed and faults at sites, so that the repetitions of a run need not time out again.
  std::map<std::pair<std::uint64_t, std::string>, std::vector<std::string>> remedies_;
  bool has_seen_hang_ = false;
  std::chrono::nanoseconds slowest_step_{};
};

}  // namespace

RunnerSource isolate(const RunnerSource& source, std::uint32_t runners_max, const Isolation& isolation) {
  if (isolation.is_in_process) {
    return [source]() -> Runner {
      return [runner = source()](const RunSettings& settings) {
        return exit_if_unsupported(run_in_process(runner, settings));
      };
    };
  }
  const std::chrono::duration<double> timeout(isolation.step_timeout_seconds);
  const auto pool = std::make_shared<WorkerPool>(
      source, runners_max, std::chrono::duration_cast<std::chrono::nanoseconds>(timeout));
  return [pool]() -> Runner {
    const std::shared_ptr<Worker> worker(pool->acquire(), [pool](Worker* used) { pool->release(used); });
    return [pool, worker](const RunSettings& settings) {
      try {
        return exit_if_unsupported(pool->run(*worker, settings));
      } catch (const std::system_error& error) {
        RunResult result = empty_result(settings.seed);
        result.unknown = fmt::format("the run could not be made: {}", error.what());
        return result;
      }
    };
  };
}

void note_running_child(int process_id) {
  if (isolation::Heartbeat* heartbeat = isolation::own_heartbeat())
    heartbeat->running_child.store(process_id, std::memory_order_relaxed);
}

void note_child_activity(std::string_view text) {
  isolation::Heartbeat* const heartbeat = isolation::own_heartbeat();
  if (heartbeat == nullptr) return;
  heartbeat->has_children.store(true, std::memory_order_relaxed);
  const std::span<char> room = heartbeat->child_activity;
  room[text.copy(room.data(), room.size() - 1)] = '\0';
}

void note_endless_child(bool is_endless) {
  if (isolation::Heartbeat* heartbeat = isolation::own_heartbeat()) heartbeat->is_child_endless = is_endless;
}

void note_waiting_for_user(bool is_waiting) {
  isolation::Heartbeat* const heartbeat = isolation::own_heartbeat();
  if (heartbeat == nullptr) return;
  heartbeat->is_waiting_for_user = is_waiting;
  ++heartbeat->steps;
}

std::chrono::nanoseconds cpu_time_with_workers() {
  const std::int64_t own = static_cast<std::int64_t>(std::clock()) * (1'000'000'000 / CLOCKS_PER_SEC);
  return std::chrono::nanoseconds(own + g_worker_cpu_ns) + isolation::children_cpu_time();
}

}  // namespace pawl::sim
