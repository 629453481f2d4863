#pragma once
// Lets the user look at one host at a moment of a run. The run is made twice in one worker. The first time
// finds the moment and the holds, and the repeat, whose code has no breakpoints, is the one that is looked
// at.

#include <atomic>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "sim/cli/moment.h"
#include "sim/isolation/isolate.h"
#include "sim/isolation/shared_log.h"
#include "sim/run/report.h"

namespace pawl::sim::external {

struct Cluster;
struct RunParts;

class Inspector {
 public:
  struct Request {
    std::string host;
    /// As for MomentFinder.
    std::string moment;
    Isolation isolation;
  };
  explicit Inspector(const Request& request);
  virtual ~Inspector() = default;

  /// Makes the runs in a worker, and returns the command's exit code.
  virtual ExitCode inspect(const RunnerSource& runs, RunSettings settings);

  // The system calls these in the worker.
  /// It is null unless the run under way is for an inspector.
  static Inspector* active();
  /// The first run has ended. Changes the settings to those of the repeat, or returns false if there is none.
  bool plan_repeat(const Cluster& cluster, const RunResult& first, RunSettings& settings);
  /// No host of the repeat has started yet.
  virtual void begin_repeat(RunParts& run) = 0;
  /// As World::linger.
  using Linger = std::function<void(HostId first, const std::function<bool()>& goes_on)>;
  /// The repeat has stopped, and its hosts still have their power.
  virtual void end_repeat(RunParts& run, const RunResult& result, const Linger& linger) = 0;

 protected:
  enum class Stage : std::uint8_t { FirstRun, Repeat, AtMoment, Over };
  /// The worker writes this, and the main process reads it.
  struct Status {
    std::atomic<Stage> stage = Stage::FirstRun;
    std::atomic<int> exit_code = kUnknown;
    std::atomic<bool> has_image = false;
    /// gdb has connected to the worker.
    std::atomic<bool> has_connected = false;
  };
  /// What the first run has shown.
  struct Target {
    std::uint32_t host = 0;
    std::uint64_t step = 0;
    bool is_violation = false;
    /// The run's violation is a step that never ends, so the first run has stopped before it.
    bool hangs = false;
    Digest hash{};
  };

  /// The main process asks this from time to time, and kills the worker once it is true.
  virtual bool should_stop() = 0;
  virtual void adapt_repeat(RunSettings& settings) = 0;
  /// The repeat is about to take another step.
  virtual void before_step() {}

  /// Takes the progress bar away, and says where the run is.
  void announce_moment();
  void end_with(int exit_code);
  void fail(ExitCode exit_code, const std::string& reason);
  std::uint64_t steps_begun() const { return steps_begun_; }
  std::string current_moment() const { return moment_text(steps_begun_, now_); }
  const std::string& host_name() const { return request_.host; }
  const Target& target() const { return target_; }
  Status& status() const { return *status_; }

 private:
  RunResult run_in_worker(const Runner& runner, RunSettings settings);
  void note(const RunProgress& progress);

  Request request_;
  MomentFinder finder_;
  isolation::SharedMemory memory_{sizeof(Status)};
  Status* status_;
  Target target_;
  std::uint64_t steps_begun_ = 0;
  SimTime now_;
  std::optional<ProgressBar> bar_;
};

}  // namespace pawl::sim::external
