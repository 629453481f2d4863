#pragma once
// A node's script workers and script cache. A worker blocks while it waits for the cluster, so workers are
// started on demand and outnumber the cores. Thread-safe.

#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <thread>

#include "real/scripts/cache.h"
#include "real/scripts/job.h"

namespace pawl::real::scripts {

class Runner {
 public:
  using Done = std::function<void(JobResult)>;

  ~Runner() { stop(); }

  /// `done` is called exactly once, on any thread.
  void submit(Job job, std::unique_ptr<Backend> backend, Done done);
  /// Stops the heavy runs. False if there is none.
  bool kill();
  /// Ends the jobs that are not committing with ShuttingDown, and refuses new ones.
  void retire();
  /// Also waits for all jobs.
  void stop();

  Cache& cache() { return cache_; }

 private:
  struct Task {
    Job job;
    std::unique_ptr<Backend> backend;
    Done done;
  };

  std::optional<Error> admit(const Job& job);
  std::optional<Task> next_task();

  Cache cache_;
  Controls controls_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  std::deque<Task> queue_;
  std::size_t queued_bytes_ = 0;
  std::size_t idle_workers_ = 0;
  std::vector<std::jthread> workers_;
};

}  // namespace pawl::real::scripts
