#include "real/scripts/key_queues.h"

#include <algorithm>
#include <set>
#include <utility>

#include "core/base/check.h"

namespace pawl::real::scripts {
namespace {

/// None if the job declares no key; then it waits for no other job.
std::optional<transactions::Name> key_of(const Job& job) {
  if (job.first_key.empty()) return std::nullopt;
  return transactions::Name{job.scope.space, job.first_key};
}

Submission pop_front(std::deque<Submission>& submissions) {
  Submission first = std::move(submissions.front());
  submissions.pop_front();
  return first;
}

/// How many of the first jobs, up to `limit`, have the same first key.
std::size_t count_on_first_key(const std::vector<JobPtr>& jobs, std::size_t limit) {
  std::size_t count = 1;
  while (count < std::min(jobs.size(), limit) && jobs[count]->first_key == jobs.front()->first_key) ++count;
  return count;
}

}  // namespace

std::size_t Submission::size_bytes() const {
  constexpr std::size_t kOverhead = 1024;
  std::size_t bytes = 0;
  for (const JobPtr& job : jobs) bytes += job->size_bytes + kOverhead;
  return bytes;
}

void KeyQueues::add(Submission submission) {
  PAWL_CHECK(!submission.jobs.empty());
  bytes_ += submission.size_bytes();
  const auto key = key_of(*submission.jobs.front());
  if (!key) return ready_.push_back(std::move(submission));
  Queue& queue = queues_[*key];
  queue.waiting.push_back(std::move(submission));
  activate(queue);
}

void KeyQueues::activate(Queue& queue) {
  for (; !queue.waiting.empty() && queue.has_room(); ++queue.active)
    ready_.push_back(pop_front(queue.waiting));
}

Batch KeyQueues::take_batch() {
  Batch batch;
  batch.members.push_back({pop_front(ready_)});
  const JobPtr first = batch.members.front().submission.jobs.front();
  if (const auto key = key_of(*first)) {
    batch.keys.push_back(*key);
    if (first->batch_user) add_waiting(batch, queues_.at(*key));
  }
  // Keys of other groups would keep the scripts of a busy key from sharing their commit.
  if (batch.members.size() == 1) add_other_keys(batch);
  for (const Batch::Member& member : batch.members) bytes_ -= member.submission.size_bytes();
  return batch;
}

void KeyQueues::add_waiting(Batch& batch, Queue& queue) {
  const JobPtr first = batch.members.front().submission.jobs.front();
  for (std::size_t room = kBatchJobsMax;;) {
    Batch::Member& last = batch.members.back();
    last.count = count_on_first_key(last.submission.jobs, room);
    room -= last.count;
    if (room == 0 || queue.waiting.empty() ||
        queue.waiting.front().jobs.front()->batch_user != first->batch_user)
      return;
    batch.members.push_back({pop_front(queue.waiting)});
  }
}

/// Stops at a job that would have to wait for its key.
void KeyQueues::add_other_keys(Batch& batch) {
  auto& [submission, count] = batch.members.front();
  std::set<transactions::Name> own(batch.keys.begin(), batch.keys.end());
  for (; count < std::min(submission.jobs.size(), kBatchJobsMax); ++count) {
    const auto key = key_of(*submission.jobs[count]);
    if (!key || own.contains(*key)) continue;
    Queue& queue = queues_[*key];
    if (!queue.has_room()) return;
    ++queue.active;
    own.insert(*key);
    batch.keys.push_back(*key);
  }
}

void KeyQueues::release(Batch& batch, std::size_t finished, bool is_exclusive) {
  PAWL_CHECK(finished > 0);
  if (!batch.members.front().submission.jobs.front()->first_key.empty()) {
    Queue& queue = queues_.at(batch.keys.front());
    queue.is_exclusive = is_exclusive;
    for (; batch.members.size() > finished; batch.members.pop_back()) {
      bytes_ += batch.members.back().submission.size_bytes();
      queue.waiting.push_front(std::move(batch.members.back().submission));
    }
  }
  for (const transactions::Name& key : std::exchange(batch.keys, {})) {
    Queue& queue = queues_.at(key);
    --queue.active;
    activate(queue);
    if (queue.active == 0) queues_.erase(key);
  }
}

}  // namespace pawl::real::scripts
