#include "real/scripts/key_queues.h"

#include <utility>

#include "core/base/check.h"

namespace pawl::real::scripts {
namespace {

std::size_t queued_size(const QueuedJob& queued) {
  constexpr std::size_t kOverhead = 1024;
  return queued.job.size_bytes + kOverhead;
}

QueuedJob pop_front(std::deque<QueuedJob>& jobs) {
  QueuedJob first = std::move(jobs.front());
  jobs.pop_front();
  return first;
}

}  // namespace

KeyQueues::Key KeyQueues::key_of(const Job& job) {
  return job.first_key.empty() ? Key() : transactions::Name{job.scope.space, job.first_key};
}

void KeyQueues::add(QueuedJob job) {
  bytes_ += queued_size(job);
  const Key key = key_of(job.job);
  if (!key) return ready_.push_back(std::move(job));
  Queue& queue = queues_[*key];
  queue.waiting.push_back(std::move(job));
  activate(queue);
}

void KeyQueues::activate(Queue& queue) {
  for (; !queue.waiting.empty() && queue.active < (queue.is_exclusive ? 1 : kWorkersPerKeyMax);
       ++queue.active)
    ready_.push_back(pop_front(queue.waiting));
}

std::vector<QueuedJob> KeyQueues::take_batch() {
  std::vector<QueuedJob> batch;
  batch.push_back(pop_front(ready_));
  const std::optional<std::string> user = batch.front().job.batch_user;
  if (const Key key = key_of(batch.front().job); key && user) {
    std::deque<QueuedJob>& waiting = queues_.at(*key).waiting;
    while (!waiting.empty() && waiting.front().job.batch_user == user && batch.size() < kBatchJobsMax)
      batch.push_back(pop_front(waiting));
  }
  for (const QueuedJob& job : batch) bytes_ -= queued_size(job);
  return batch;
}

void KeyQueues::release(const Key& key, std::vector<QueuedJob> unfinished, bool is_exclusive) {
  PAWL_CHECK(key || unfinished.empty());
  if (!key) return;
  Queue& queue = queues_.at(*key);
  for (; !unfinished.empty(); unfinished.pop_back()) {
    bytes_ += queued_size(unfinished.back());
    queue.waiting.push_front(std::move(unfinished.back()));
  }
  --queue.active;
  queue.is_exclusive = is_exclusive;
  activate(queue);
  if (queue.active == 0) queues_.erase(*key);
}

}  // namespace pawl::real::scripts
