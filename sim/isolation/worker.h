#pragma once
// A worker process that is replaced when it dies. Internal.
//
// Forking is only safe while a process has one thread, and workers die while the simulator has many. So each
// Worker forks a single-threaded supervisor at the start, which forks the worker processes on demand.

#include <sys/types.h>

#include <array>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "sim/isolation/shared_log.h"

namespace pawl::sim::isolation {

/// Written by the worker process, read by the simulator.
struct Heartbeat {
  /// Steps begun in this job. The timeout applies from the first.
  std::atomic<std::uint64_t> steps = 0;
  /// The current step checks a whole run, and gets extra time.
  std::atomic<bool> is_long_step = false;
  std::atomic<bool> is_waiting_for_user = false;
  /// The process to which the worker last handed the CPU; 0: none.
  std::atomic<pid_t> running_child = 0;
  /// The system runs other processes, and the one that runs now is known never to stop.
  std::atomic<bool> has_children = false;
  std::atomic<bool> is_child_endless = false;
  /// What that process is doing, as a C string. It is read only once the worker has died.
  std::array<char, 1024> child_activity{};
  /// This comes from note_remedy. Its last byte stays 0, so it may be read at any time.
  std::array<char, 512> remedy{};
  /// The CPU time of the processes that the worker had reaped at the end of its last job.
  std::atomic<std::int64_t> children_cpu_ns = 0;
};

inline constexpr int kChildTimeoutFactor = 10;

/// Null outside worker processes.
Heartbeat* own_heartbeat();
/// Of the children that this process has reaped.
std::chrono::nanoseconds children_cpu_time();

class Worker {
 public:
  using Job = std::function<void(std::string_view request, SharedLog& output, Heartbeat& heartbeat)>;
  struct Outcome {
    std::string output;
    std::string standard_error;
    /// How the process ended, such as "killed by SIGSEGV"; empty if it completed the job.
    std::string death;
    /// The signal that has killed the process, or 0.
    int fatal_signal = 0;
    bool has_timed_out = false;
    /// The job was abandoned at the caller's request.
    bool was_stopped = false;
    /// These two are as in Heartbeat.
    bool has_children = false;
    bool was_child_endless = false;
    /// From note_child_activity, if a step timed out.
    std::string child_activity;
    /// Likewise from note_remedy.
    std::string remedy;
    std::chrono::nanoseconds cpu_time{};
    /// Roughly the CPU time of the slowest ordinary step that ended.
    std::chrono::nanoseconds slowest_step{};
  };

  /// `job` is called in worker processes only.
  explicit Worker(Job job);
  ~Worker();
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  struct Limits {
    std::chrono::nanoseconds step_timeout{};
    /// This may be empty.
    std::function<bool()> should_stop{};
    /// Whether the job would start again with this remedy. If not, a step of a system with other processes
    /// gets kChildTimeoutFactor times as long.
    std::function<bool(const std::string& remedy)> would_retry{};
  };
  Outcome run(std::string_view request, const Limits& limits);
  /// Ends the worker process; the next job gets a new one.
  void stop();

 private:
  [[noreturn]] void supervise() noexcept;
  [[noreturn]] void serve() noexcept;
  bool wait_for_job(const Limits& limits, Outcome& outcome) const;
  std::chrono::nanoseconds cpu_time() const;

  Job job_;
  /// Carries the request to the worker, then its output back.
  SharedLog log_;
  MemoryFile standard_error_;
  SharedMemory memory_;
  Heartbeat* heartbeat_;
  /// This process's end. The supervisor reads the other end only while it has no worker.
  int socket_ = -1;
  pid_t supervisor_ = 0;
  pid_t worker_ = 0;
};

}  // namespace pawl::sim::isolation
