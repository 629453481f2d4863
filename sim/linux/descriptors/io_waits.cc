#include "sim/linux/descriptors/io_waits.h"

#include <sys/ptrace.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

/// A thread that keeps polling is put to sleep until there is input, for twice as long each time.
constexpr int kFreePolls = 8;
constexpr std::int64_t kFirstBackoff = 20 * kMicrosecond;
constexpr std::int64_t kBackoffMax = 5 * kMillisecond;

std::int64_t backoff_after(int idle_polls) {
  if (idle_polls <= kFreePolls) return 0;
  return std::min(kBackoffMax, kFirstBackoff << std::min(idle_polls - kFreePolls - 1, 16));
}

/// Says yes of a process with several threads, because any of them may have one.
bool may_have_pending_signal(Thread& thread) {
  if (thread.leads_threads || thread.tid != thread.group->pid || thread.group->gets_io_signals) return true;
  const auto has_any = [&](std::uint32_t queue) {
    __ptrace_peeksiginfo_args first{.off = 0, .flags = queue, .nr = 1};
    siginfo_t info;
    return ptrace(PTRACE_PEEKSIGINFO, thread.tid, &first, &info) != 0;
  };
  if (!thread.has_pending_signal)
    thread.has_pending_signal = has_any(PTRACE_PEEKSIGINFO_SHARED) || has_any(0);
  return *thread.has_pending_signal;
}

}  // namespace

void IoWaiter::time_out(Thread& thread) { thread.answer(-EAGAIN); }

void IoWaits::begin(Thread& thread, IoWaiter& waiter, std::int64_t timeout) {
  enter(thread, waiter, timeout);
  if (timeout != 0) thread.idle_polls = 0;
  try_call(thread);
  if (thread.wait != Wait::None && timeout == 0) back_off(thread);
  if (thread.wait != Wait::None) thread.awaited = waiter.awaited(thread);
}

void IoWaits::yield(Thread& thread, IoWaiter& waiter) {
  enter(thread, waiter, 0);
  back_off(thread);
}

void IoWaits::pause(Thread& thread) {
  const int polls = thread.idle_polls + 1;
  clock_.begin_wait(thread, Wait::Pause, backoff_after(polls));
  thread.idle_polls = polls;
}

void IoWaits::retry(Thread& thread) {
  PAWL_CHECK(thread.wait == Wait::Io);
  if (std::exchange(thread.seen_io_version, threads_.io_version()) == threads_.io_version()) return;
  poll_awaited();
  if (thread.may_be_ready) try_call(thread);
  // A call that is left to the kernel could block after another thread has run, so it is checked again.
  if (thread.wait == Wait::None && thread.call() >= 0) thread.is_call_deferred = true;
  // A dormant thread that this one has freed must be tried in its place among the others.
  if (threads_.dormant().first_due() != nullptr) poll_awaited();
}

void IoWaits::try_dormancy(Thread& thread) {
  if (!thread.signals.empty()) return;
  if (thread.wait == Wait::Futex || thread.wait == Wait::Sleep) return threads_.make_dormant(thread, {});
  if (thread.wait != Wait::Io || !thread.awaited || thread.may_have_signal) return;
  std::vector<pollfd> copies = *thread.awaited;
  for (pollfd& file : copies)
    if ((file.fd = copy_of(thread, file.fd)) < 0) return;
  threads_.make_dormant(thread, copies);
}

int IoWaits::copy_of(Thread& thread, int descriptor) const {
  if (thread.may_have_signal || (has_signalfd_ && may_have_pending_signal(thread))) return -1;
  return thread.group->copies.of(descriptor);
}

void IoWaits::try_call(Thread& thread) {
  thread.waiter->try_call(thread);
  thread.may_have_signal = false;
  if (thread.wait == Wait::None) thread.idle_polls = 0;
}

/// One system call for all threads.
void IoWaits::poll_awaited() {
  if (std::exchange(polled_io_version_, threads_.io_version()) == threads_.io_version()) return;
  for (Thread* const thread : threads_.dormant().ready()) thread->rouse();
  copies_.clear();
  owners_.clear();
  for (Thread& thread : threads_.alert()) {
    if (thread.wait != Wait::Io) continue;
    thread.may_be_ready = !thread.awaited || thread.may_have_signal;
    for (std::size_t i = 0; !thread.may_be_ready && i < thread.awaited->size(); ++i) {
      const pollfd& file = (*thread.awaited)[i];
      copies_.push_back({copy_of(thread, file.fd), file.events, 0});
      owners_.push_back(&thread);
      thread.may_be_ready = copies_.back().fd < 0;
    }
  }
  const bool has_failed = !copies_.empty() && poll(copies_.data(), copies_.size(), 0) < 0;
  for (std::size_t i = 0; i < copies_.size(); ++i)
    if (has_failed || copies_[i].revents != 0) owners_[i]->may_be_ready = true;
}

void IoWaits::enter(Thread& thread, IoWaiter& waiter, std::int64_t timeout) {
  clock_.begin_wait(thread, Wait::Io, timeout);
  thread.waiter = &waiter;
  thread.awaited.reset();
  thread.has_pending_signal.reset();
  thread.seen_io_version = threads_.io_version();
}

void IoWaits::back_off(Thread& thread) {
  clock_.advance_to(clock_.now() + kClockReadCost);
  thread.deadline = clock_.now() + backoff_after(++thread.idle_polls);
  if (thread.deadline == clock_.now()) thread.waiter->time_out(thread);
}

}  // namespace pawl::sim::external
