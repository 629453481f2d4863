#include "sim/linux/tracing/interrupter.h"

#include <sys/syscall.h>
#include <unistd.h>

#include <chrono>
#include <condition_variable>
#include <csignal>
#include <cstdint>
#include <ctime>
#include <mutex>
#include <thread>
#include <utility>

namespace pawl::sim::external {
namespace {

constexpr std::chrono::milliseconds kLookInterval{20};

std::chrono::nanoseconds real_cpu_time(pid_t process) {
  clockid_t clock{};
  timespec time{};
  if (clock_getcpuclockid(process, &clock) == 0) clock_gettime(clock, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

class Watchdog {
 public:
  void begin(pid_t process, pid_t thread, std::chrono::milliseconds compute_time) {
    const std::scoped_lock lock(mutex_);
    process_ = process;
    thread_ = thread;
    compute_time_ = compute_time;
    ++turn_;
  }

  bool finish() {
    const std::scoped_lock lock(mutex_);
    thread_ = 0;
    return std::exchange(has_sent_, false);
  }

 private:
  void watch(const std::stop_token& stop) {
    std::uint64_t seen_turn = 0;
    std::chrono::nanoseconds used_before{};
    std::unique_lock lock(mutex_);
    while (!wake_.wait_for(lock, stop, kLookInterval, [&] { return stop.stop_requested(); })) {
      if (thread_ == 0 || has_sent_) continue;
      const std::chrono::nanoseconds used = real_cpu_time(process_);
      if (std::exchange(seen_turn, turn_) != turn_)
        used_before = used;
      else if (used - used_before >= compute_time_)
        has_sent_ = syscall(SYS_tgkill, process_, thread_, SIGSTOP) == 0;
    }
  }

  std::mutex mutex_;
  std::condition_variable_any wake_;
  pid_t process_ = 0;
  /// 0: none may be interrupted.
  pid_t thread_ = 0;
  std::chrono::milliseconds compute_time_{};
  std::uint64_t turn_ = 0;
  bool has_sent_ = false;
  std::jthread watcher_{[this](const std::stop_token& stop) { watch(stop); }};
};

Watchdog& own_watchdog() {
  thread_local Watchdog watchdog;
  return watchdog;
}

}  // namespace

Interruptible::Interruptible(pid_t process, pid_t thread, std::chrono::milliseconds compute_time) {
  own_watchdog().begin(process, thread, compute_time);
}

bool Interruptible::finish() { return own_watchdog().finish(); }

}  // namespace pawl::sim::external
