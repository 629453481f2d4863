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

/// The next jobs of one client, in order. It waits in the queue of its first job.
struct Submission {
  /// Several have the same `batch_user` and scope.
  std::vector<JobPtr> jobs;
  std::unique_ptr<Backend> backend;
  /// Gets the first jobs, at least one. The others have changed nothing, and the client submits them again.
  std::function<void(std::vector<FinishedJob>)> done;

  std::size_t size_bytes() const;
};

/// What one worker tries to commit together.
struct Batch {
  struct Member {
    Submission submission;
    /// How many of its jobs are in the batch.
    std::size_t count = 1;
  };
  std::vector<Member> members;
  /// The first keys of its jobs, in their order, each once. A later member has only the first of them.
  std::vector<transactions::Name> keys;
};

class KeyQueues {
 public:
  void add(Submission submission);
  /// The submissions that a worker can start now.
  std::size_t ready_count() const { return ready_.size(); }
  std::size_t bytes() const { return bytes_; }

  /// A ready submission, and those that may share its commit. Call release() once for each batch.
  Batch take_batch();
  /// Takes back the members from `finished` on, which run next. `is_exclusive`: from now on the jobs of the
  /// batch's first key run one batch at a time.
  void release(Batch& batch, std::size_t finished, bool is_exclusive);

 private:
  /// Exists while a job of the key is ready or runs.
  struct Queue {
    std::deque<Submission> waiting;
    /// Batches that are ready or run.
    std::size_t active = 0;
    bool is_exclusive = true;

    bool has_room() const { return active < (is_exclusive ? 1 : kWorkersPerKeyMax); }
  };

  void activate(Queue& queue);
  void add_waiting(Batch& batch, Queue& queue);
  void add_other_keys(Batch& batch);

  std::deque<Submission> ready_;
  std::map<transactions::Name, Queue> queues_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::real::scripts
