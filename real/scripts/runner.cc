#include "real/scripts/runner.h"

#include <algorithm>
#include <iterator>
#include <span>
#include <system_error>
#include <tuple>
#include <utility>

namespace pawl::real::scripts {

void Runner::submit(Submission submission) {
  std::unique_lock lock(mutex_);
  if (auto refusal = admit(submission)) {
    lock.unlock();
    return submission.done({{.result = std::unexpected(*std::move(refusal))}});
  }
  queues_.add(std::move(submission));
  wake_worker();
}

std::optional<Error> Runner::admit(Submission& submission) {
  if (controls_.is_stopping) return Error{ErrorCode::ShuttingDown, "this node is shutting down; try another"};
  // Long pipelines must not cause another client's script to be refused.
  if (queues_.bytes() + submission.size_bytes() > kQueueBytesMax / 4) submission.jobs.resize(1);
  if (queues_.bytes() + submission.jobs.front()->size_bytes > kQueueBytesMax)
    return Error{ErrorCode::Overloaded, "too many scripts are waiting on this node; try again"};
  return workers_.empty() ? start_worker() : std::nullopt;
}

void Runner::wake_worker() {
  if (queues_.ready_count() > idle_workers_) std::ignore = start_worker();
  if (queues_.ready_count() > 0) has_work_.notify_one();
}

std::optional<Error> Runner::start_worker() {
  if (controls_.is_stopping || workers_.size() == kWorkersMax) return std::nullopt;
  try {
    workers_.emplace_back([this] {
      while (std::optional<Batch> batch = next_batch()) run(*batch);
    });
    ++idle_workers_;
  } catch (const std::system_error& error) {
    return Error{ErrorCode::Overloaded, std::string("cannot start a script worker: ") + error.what()};
  }
  return std::nullopt;
}

std::optional<Batch> Runner::next_batch() {
  std::unique_lock lock(mutex_);
  has_work_.wait(lock, [&] { return queues_.ready_count() > 0 || controls_.is_stopping; });
  if (queues_.ready_count() == 0) return std::nullopt;
  --idle_workers_;
  Batch batch = queues_.take_batch();
  // One release can make many jobs ready. Each worker that takes one calls the next.
  wake_worker();
  return batch;
}

void Runner::run(Batch& batch) {
  std::vector<JobRun> runs;
  for (const auto& [submission, count] : batch.members)
    for (const JobPtr& job : std::span(submission.jobs).first(count))
      runs.push_back({*job, submission.backend->deadline()});
  // A heavy script must not keep the others of its key waiting.
  bool is_released = false;
  BatchResult outcome = run_jobs(runs, *batch.members.front().submission.backend, controls_, [&] {
    const std::scoped_lock lock(mutex_);
    queues_.release(batch, 1, true);
    is_released = true;
    wake_worker();
  });
  std::size_t members = 0;
  for (auto next = outcome.finished.begin(); next != outcome.finished.end(); ++members) {
    const auto& [submission, count] = batch.members[members];
    const auto end = next + std::min(static_cast<std::ptrdiff_t>(count), outcome.finished.end() - next);
    submission.done({std::move_iterator(next), std::move_iterator(end)});
    next = end;
  }
  const std::scoped_lock lock(mutex_);
  if (!is_released) queues_.release(batch, members, outcome.updates_first_key);
  ++idle_workers_;
}

bool Runner::kill() {
  if (controls_.heavy_runs == 0) return false;
  ++controls_.kills;
  return true;
}

void Runner::retire() {
  const std::scoped_lock lock(mutex_);
  controls_.is_stopping = true;
  has_work_.notify_all();
}

void Runner::stop() {
  retire();
  workers_.clear();
}

}  // namespace pawl::real::scripts
