#pragma once
// Work that continues after a call has returned, on one thread that starts with the first task. Thread-safe.

#include <sys/types.h>

#include <functional>
#include <memory>
#include <mutex>
#include <stop_token>
#include <thread>

namespace pawl::client {

class BackgroundTasks {
 public:
  /// Returns true when it is finished. Otherwise it runs again after the other tasks.
  using Task = std::function<bool(const std::stop_token&)>;

  /// Stops the running task and drops the others.
  ~BackgroundTasks();

  /// Starts the thread ahead of the first task.
  void start();
  void add(Task task);

 private:
  struct Backlog;

  std::once_flag started_;
  std::shared_ptr<Backlog> backlog_;
  std::unique_ptr<std::jthread> worker_;
  pid_t process_ = 0;
};

}  // namespace pawl::client
