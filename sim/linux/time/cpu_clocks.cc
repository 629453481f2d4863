#include "sim/linux/time/cpu_clocks.h"

#include <sys/times.h>

#include <cerrno>

#include "sim/linux/machine/machine.h"

namespace pawl::sim::external {
namespace {

// The ID of a CPU clock is the complement of its owner's ID, followed by three bits.
constexpr int kOwnerShift = 3;
constexpr int kThreadClockBit = 4;
constexpr int kSchedulerClock = 2;
constexpr int kClockKindMask = 3;

constexpr std::int64_t kClockTick = 10 * kMillisecond;

/// Virtual IDs can be too large for the 28 bits that are left, so only these are compared.
int owner_bits(int id) { return id & ((1 << (31 - kOwnerShift)) - 1); }

int clock_of(int owner, bool is_thread) {
  return ~owner_bits(owner) << kOwnerShift | (is_thread ? kThreadClockBit : 0) | kSchedulerClock;
}

}  // namespace

int absolute_clock(const Thread& caller, int clock) {
  if (clock == CLOCK_PROCESS_CPUTIME_ID) return clock_of(caller.group->id, false);
  if (clock == CLOCK_THREAD_CPUTIME_ID) return clock_of(caller.id, true);
  if (~(clock >> kOwnerShift) != 0) return clock;
  const bool is_thread = (clock & kThreadClockBit) != 0;
  return clock_of(is_thread ? caller.id : caller.group->id, is_thread);
}

std::optional<std::int64_t> cpu_time_of(ThreadTable& threads, int clock) {
  if (is_system_clock(clock) || (clock & kClockKindMask) == kClockKindMask) return std::nullopt;
  const int owner = owner_bits(~(clock >> kOwnerShift));
  const bool is_thread = (clock & kThreadClockBit) != 0;
  for (const Thread& thread : threads)
    if (owner_bits(is_thread ? thread.id : thread.group->id) == owner)
      return is_thread ? thread.cpu_time : thread.group->cpu_time;
  return std::nullopt;
}

rusage usage_of(std::int64_t cpu_time) {
  rusage usage{};
  usage.ru_utime = timeval_of(cpu_time);
  usage.ru_maxrss = kResidentBytes >> 10U;
  return usage;
}

/// Returns the monotonic time. A loop that waits for its CPU time to grow ends because of this cost.
std::int64_t CpuClocks::pay_for_read(Thread& thread) {
  const std::int64_t now = clock_.read(CLOCK_MONOTONIC);
  clock_.charge(thread);
  return now;
}

void CpuClocks::get_time(Thread& thread) {
  if (is_system_clock(thread.int_argument(0))) return clock_.get_time(thread);
  pay_for_read(thread);
  const auto time = cpu_time_of(threads_, absolute_clock(thread, thread.int_argument(0)));
  if (time) thread.store(thread.argument(1), timespec_of(*time));
  thread.answer(time ? 0 : -EINVAL);
}

void CpuClocks::get_resolution(Thread& thread) {
  const int clock = absolute_clock(thread, thread.int_argument(0));
  if (!is_system_clock(clock) && !cpu_time_of(threads_, clock)) return thread.answer(-EINVAL);
  thread.store(thread.argument(1), timespec_of(1));
  thread.answer(0);
}

void CpuClocks::get_times(Thread& thread) {
  const std::int64_t now = pay_for_read(thread);
  thread.store(thread.argument(0),
               tms{thread.group->cpu_time / kClockTick, 0, thread.group->children_cpu_time / kClockTick, 0});
  thread.answer(now / kClockTick);
}

void CpuClocks::get_usage(Thread& thread) {
  const int who = thread.int_argument(0);
  if (who != RUSAGE_SELF && who != RUSAGE_CHILDREN && who != RUSAGE_THREAD) return thread.answer(-EINVAL);
  pay_for_read(thread);
  const Group& process = *thread.group;
  thread.store(thread.argument(1), usage_of(who == RUSAGE_THREAD ? thread.cpu_time
                                            : who == RUSAGE_SELF ? process.cpu_time
                                                                 : process.children_cpu_time));
  thread.answer(0);
}

}  // namespace pawl::sim::external
