#include "real/clients/cpp/internal/background_tasks.h"

#include <unistd.h>

#include <condition_variable>
#include <deque>
#include <tuple>
#include <utility>

namespace pawl::client {

struct BackgroundTasks::Backlog {
  void add(Task task) {
    const std::lock_guard lock(mutex);
    tasks.push_back(std::move(task));
    added.notify_one();
  }

  void run(const std::stop_token& stop) {
    while (true) {
      std::unique_lock lock(mutex);
      added.wait(lock, stop, [this] { return !tasks.empty(); });
      if (stop.stop_requested()) return;
      Task task = std::move(tasks.front());
      tasks.pop_front();
      lock.unlock();
      if (!task(stop)) add(std::move(task));
    }
  }

  std::mutex mutex;
  std::condition_variable_any added;
  std::deque<Task> tasks;
};

BackgroundTasks::~BackgroundTasks() {
  if (!worker_) return;
  if (process_ != ::getpid()) {
    // A forked child has no thread to join.
    std::ignore = worker_.release();
  } else if (worker_->get_id() == std::this_thread::get_id()) {
    // The application's hook has destroyed the client.
    worker_->request_stop();
    worker_->detach();
  }
}

void BackgroundTasks::start() {
  std::call_once(started_, [this] {
    process_ = ::getpid();
    backlog_ = std::make_shared<Backlog>();
    worker_ = std::make_unique<std::jthread>(
        [backlog = backlog_](const std::stop_token& stop) { backlog->run(stop); });
  });
}

void BackgroundTasks::add(Task task) {
  start();
  backlog_->add(std::move(task));
}

}  // namespace pawl::client
