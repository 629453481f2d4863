#include "real/scripts/runner.h"

#include <iterator>
#include <system_error>
#include <tuple>
#include <utility>

namespace pawl::real::scripts {

void Runner::submit(Job job, std::unique_ptr<Backend> backend, Done done) {
  std::unique_lock lock(mutex_);
  if (auto refusal = admit(job)) {
    lock.unlock();
    return done(std::unexpected(*std::move(refusal)));
  }
  queues_.add({std::move(job), std::move(backend), std::move(done)});
  if (queues_.ready_count() > idle_workers_) std::ignore = start_worker();
  if (queues_.ready_count() > 0) has_work_.notify_one();
}

std::optional<Error> Runner::admit(const Job& job) {
  if (controls_.is_stopping) return Error{ErrorCode::ShuttingDown, "this node is shutting down; try another"};
  if (queues_.bytes() + job.size_bytes > kQueueBytesMax)
    return Error{ErrorCode::Overloaded, "too many scripts are waiting on this node; try again"};
  return workers_.empty() ? start_worker() : std::nullopt;
}

std::optional<Error> Runner::start_worker() {
  if (controls_.is_stopping || workers_.size() == kWorkersMax) return std::nullopt;
  try {
    workers_.emplace_back([this] {
      for (auto batch = next_batch(); !batch.empty(); batch = next_batch()) run(batch);
    });
    ++idle_workers_;
  } catch (const std::system_error& error) {
    return Error{ErrorCode::Overloaded, std::string("cannot start a script worker: ") + error.what()};
  }
  return std::nullopt;
}

std::vector<QueuedJob> Runner::next_batch() {
  std::unique_lock lock(mutex_);
  has_work_.wait(lock, [&] { return queues_.ready_count() > 0 || controls_.is_stopping; });
  if (queues_.ready_count() == 0) return {};
  --idle_workers_;
  std::vector<QueuedJob> batch = queues_.take_batch();
  // One release can make many jobs ready. Each worker that takes one calls the next.
  if (queues_.ready_count() > idle_workers_) std::ignore = start_worker();
  if (queues_.ready_count() > 0) has_work_.notify_one();
  return batch;
}

void Runner::run(std::vector<QueuedJob>& batch) {
  const KeyQueues::Key key = KeyQueues::key_of(batch.front().job);
  bool is_released = false;
  const auto release = [&](std::size_t finished, bool is_exclusive) {
    if (std::exchange(is_released, true)) return;
    const auto rest = std::make_move_iterator(batch.begin() + static_cast<std::ptrdiff_t>(finished));
    queues_.release(key, std::vector<QueuedJob>(rest, std::make_move_iterator(batch.end())), is_exclusive);
  };
  std::vector<JobRun> runs;
  runs.reserve(batch.size());
  for (const QueuedJob& queued : batch) runs.push_back({queued.job, *queued.backend});
  // A heavy script must not keep the others of its key waiting.
  BatchResult outcome = run_jobs(runs, controls_, [&] {
    const std::scoped_lock lock(mutex_);
    release(1, true);
    if (queues_.ready_count() > idle_workers_) std::ignore = start_worker();
    has_work_.notify_one();
  });
  for (std::size_t at = 0; at < outcome.results.size(); ++at) batch[at].done(std::move(outcome.results[at]));
  const std::scoped_lock lock(mutex_);
  release(outcome.results.size(), outcome.updates_first_key);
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
