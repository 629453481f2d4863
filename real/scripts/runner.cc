#include "real/scripts/runner.h"

#include <system_error>
#include <utility>

namespace pawl::real::scripts {
namespace {

constexpr std::size_t kTaskOverhead = 1024;

}  // namespace

void Runner::submit(Job job, std::unique_ptr<Backend> backend, Done done) {
  std::unique_lock lock(mutex_);
  if (auto refusal = admit(job)) {
    lock.unlock();
    return done(std::unexpected(*std::move(refusal)));
  }
  queued_bytes_ += job.size_bytes + kTaskOverhead;
  queue_.push_back({std::move(job), std::move(backend), std::move(done)});
  has_work_.notify_one();
}

std::optional<Error> Runner::admit(const Job& job) {
  if (controls_.is_stopping) return Error{ErrorCode::ShuttingDown, "this node is shutting down; try another"};
  if (queued_bytes_ + job.size_bytes > kQueueBytesMax)
    return Error{ErrorCode::Overloaded, "too many scripts are waiting on this node; try again"};
  if (idle_workers_ > queue_.size() || workers_.size() == kWorkersMax) return std::nullopt;
  try {
    workers_.emplace_back([this] {
      while (const auto task = next_task()) task->done(run_job(task->job, *task->backend, controls_));
    });
  } catch (const std::system_error& error) {
    if (workers_.empty())
      return Error{ErrorCode::Overloaded, std::string("cannot start a script worker: ") + error.what()};
  }
  return std::nullopt;
}

std::optional<Runner::Task> Runner::next_task() {
  std::unique_lock lock(mutex_);
  ++idle_workers_;
  has_work_.wait(lock, [&] { return !queue_.empty() || controls_.is_stopping; });
  --idle_workers_;
  if (queue_.empty()) return std::nullopt;
  Task task = std::move(queue_.front());
  queue_.pop_front();
  queued_bytes_ -= task.job.size_bytes + kTaskOverhead;
  return task;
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
