#include "sim/linux/files/file_locks.h"

#include <sys/file.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

namespace pawl::sim::external {
namespace {

/// Nothing tells a waiter when another command of its host releases a lock, or when munmap does.
constexpr std::int64_t kLockRetryInterval = 100 * kMillisecond;
/// Linux follows a chain of waiters no further.
constexpr int kDeadlockStepsMax = 10;

bool waits_for_lock(const Tracee& thread) {
  const int command = thread.int_argument(1);
  if (thread.call() == SYS_flock) return (command & LOCK_NB) == 0;
  return command == F_SETLKW || command == F_OFD_SETLKW;
}

bool waits_for_process_lock(const Tracee& thread) {
  return thread.call() == SYS_fcntl && thread.int_argument(1) == F_SETLKW;
}

}  // namespace

void FileLocks::set(Thread& thread) {
  // Even an attempt that fails may give up a weaker lock.
  threads_.note_io();
  if (waits_for_lock(thread)) waits_.begin(thread, *this, kLockRetryInterval);
}

void FileLocks::try_call(Thread& thread) {
  const std::uint64_t command = thread.call() == SYS_flock       ? thread.argument(1) | LOCK_NB
                                : waits_for_process_lock(thread) ? F_SETLK
                                                                 : F_OFD_SETLK;
  const std::int64_t result = tracer_.inject(thread, thread.call(), {thread.argument(0), command});
  if (result == -EAGAIN) {
    if (waits_for_process_lock(thread) && would_deadlock(thread)) thread.answer(-EDEADLK);
    return;
  }
  // Linux gives up a process's lock at once if the descriptor was closed meanwhile.
  thread.answer(result == 0 && waits_for_process_lock(thread) && !thread.held_files.empty() ? -EBADF
                                                                                            : result);
  threads_.note_io();
}

void FileLocks::time_out(Thread& thread) {
  thread.is_call_deferred = true;
  thread.wait = Wait::None;
}

/// The real ID of a process whose lock is in the way of the thread's F_SETLKW.
std::optional<pid_t> FileLocks::holder_against(Thread& thread) {
  auto& words = tracer_.shared().words;
  auto lock = thread.load<struct flock>(thread.argument(2));
  std::memcpy(words.data(), &lock, sizeof lock);
  const std::int64_t result =
      tracer_.inject(thread, SYS_fcntl, {thread.argument(0), F_GETLK, tracer_.address_of(&words)});
  std::memcpy(&lock, words.data(), sizeof lock);
  words = {};
  return result == 0 && lock.l_type != F_UNLCK ? std::optional(lock.l_pid) : std::nullopt;
}

bool FileLocks::would_deadlock(Thread& thread) {
  std::optional<pid_t> holder = holder_against(thread);
  for (int step = 0; holder && step < kDeadlockStepsMax; ++step) {
    if (holder == thread.group->pid) return true;
    const auto waiter = std::ranges::find_if(threads_, [&](const Thread& other) {
      return other.group->pid == holder && other.wait == Wait::Io && waits_for_process_lock(other);
    });
    if (waiter == threads_.end()) return false;
    holder = holder_against(*waiter);
  }
  return false;
}

void FileLocks::get(Thread& thread) {
  const std::int64_t result = tracer_.perform(thread);
  thread.answer(result);
  auto lock = thread.load<struct flock>(thread.argument(2));
  if (result != 0 || lock.l_type == F_UNLCK || lock.l_pid <= 0) return;
  const auto holder = std::ranges::find(threads_.groups(), lock.l_pid, &Group::pid);
  lock.l_pid = holder == threads_.groups().end() ? ThreadTable::kOutsideId : holder->id;
  thread.store(thread.argument(2), lock);
}

}  // namespace pawl::sim::external
