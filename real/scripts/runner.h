#pragma once
// A node's script workers and script cache. A worker blocks while it waits for the cluster, so workers are
// started on demand and outnumber the cores. Thread-safe.

#include <condition_variable>
#include <memory>
#include <mutex>
#include <thread>

#include "real/scripts/cache.h"
#include "real/scripts/job.h"
#include "real/scripts/key_queues.h"

namespace pawl::real::scripts {

class Runner {
 public:
  using Done = std::function<void(std::vector<FinishedJob>)>;

  ~Runner() { stop(); }

  /// Its `done` is called exactly once, on any thread.
  void submit(Submission submission);
  /// Stops the heavy runs. False if there is none.
  bool kill();
  /// Ends the jobs that are not committing with ShuttingDown, and refuses new ones.
  void retire();
  /// Also waits for all jobs.
  void stop();

  Cache& cache() { return cache_; }

 private:
  // These three require the mutex.
  std::optional<Error> start_worker();
  std::optional<Error> admit(Submission& submission);
  void wake_worker();
  /// None once the runner has stopped.
  std::optional<Batch> next_batch();
  void run(Batch& batch);

  Cache cache_;
  Controls controls_;
  std::mutex mutex_;
  std::condition_variable has_work_;
  KeyQueues queues_;
  std::size_t idle_workers_ = 0;
  std::vector<std::jthread> workers_;
};

}  // namespace pawl::real::scripts
