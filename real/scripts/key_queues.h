#pragma once
// The jobs that wait for a worker. Those with the same first key take turns here, instead of each holding a
// worker while they conflict. Not thread-safe.

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "real/scripts/job.h"

namespace pawl::real::scripts {

struct QueuedJob {
  Job job;
  std::unique_ptr<Backend> backend;
  std::function<void(JobResult)> done;
};

class KeyQueues {
 public:
  /// None if the job declares no key; then it waits for no other job.
  using Key = std::optional<transactions::Name>;
  static Key key_of(const Job& job);

  void add(QueuedJob job);
  /// The jobs that a worker can start now.
  std::size_t ready_count() const { return ready_.size(); }
  std::size_t bytes() const { return bytes_; }

  /// A ready job, and after it those that may share its commit. Call release() once for each batch.
  std::vector<QueuedJob> take_batch();
  /// `unfinished` run next. `is_exclusive`: from now on the key's jobs run one batch at a time.
  void release(const Key& key, std::vector<QueuedJob> unfinished, bool is_exclusive);

 private:
  /// Exists while a job of the key is ready or runs.
  struct Queue {
    std::deque<QueuedJob> waiting;
    /// Batches that are ready or run.
    std::size_t active = 0;
    bool is_exclusive = true;
  };

  void activate(Queue& queue);

  std::deque<QueuedJob> ready_;
  std::map<transactions::Name, Queue> queues_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::real::scripts
