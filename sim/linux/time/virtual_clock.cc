#include "sim/linux/time/virtual_clock.h"

#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {
namespace {

constexpr std::int64_t kClockSecondsMax = 4'000'000'000;
/// Linux's default. Without it, Go's monitor thread would wake three times as often as it really does.
constexpr std::int64_t kSleepSlack = 50 * kMicrosecond;

}  // namespace

std::int64_t nanoseconds_of(const timespec& time) {
  return std::clamp<std::int64_t>(time.tv_sec, 0, kClockSecondsMax) * kSecond +
         std::clamp<std::int64_t>(time.tv_nsec, 0, kSecond);
}

std::int64_t nanoseconds_of(const timeval& time) {
  return nanoseconds_of(timespec{time.tv_sec, 0}) +
         std::clamp<std::int64_t>(time.tv_usec, 0, kSecond) * kMicrosecond;
}

bool is_valid_time(const timespec& time) {
  return time.tv_sec >= 0 && time.tv_nsec >= 0 && time.tv_nsec < kSecond;
}

bool is_valid_time(const timeval& time) {
  return time.tv_sec >= 0 && time.tv_usec >= 0 && time.tv_usec < kSecond / kMicrosecond;
}

bool is_system_clock(int clock) { return clock >= 0 && clock < 64 && (kSystemClocks >> clock & 1U) != 0; }

timespec timespec_of(std::int64_t nanoseconds) { return {nanoseconds / kSecond, nanoseconds % kSecond}; }

timeval timeval_of(std::int64_t nanoseconds) {
  return {nanoseconds / kSecond, nanoseconds % kSecond / kMicrosecond};
}

void VirtualClock::advance_to(std::int64_t time) {
  PAWL_CHECK(time != kNoDeadline);
  shared_.now = std::max(now(), time);
}

void VirtualClock::begin_turn(std::int64_t slice) {
  shared_.yield_at = now() + slice;
  shared_.read_cost = kClockReadCost;
  charged_until_ = now();
}

void VirtualClock::charge(Thread& thread) {
  const std::int64_t used = now() - std::exchange(charged_until_, now());
  thread.cpu_time += used;
  thread.group->cpu_time += used;
}

std::int64_t VirtualClock::read(int clock) {
  shared_.now += shared_.read_cost;
  shared_.read_cost += shared_.read_cost / 32;
  return now() + (is_wall_clock(clock) ? shared_.wall_offset : 0);
}

void VirtualClock::begin_wait(Thread& thread, Wait wait, std::int64_t timeout) const {
  PAWL_CHECK(thread.wait == Wait::None);
  thread.wait = wait;
  thread.deadline = timeout < 0 ? kNoDeadline : now() + timeout;
  thread.follows_wall_clock = false;
  if (wait != Wait::Io) thread.idle_polls = 0;
}

void VirtualClock::begin_wait_until(Thread& thread, Wait wait, int clock, std::int64_t time) const {
  const std::int64_t timeout = timeout_until(clock, time);
  begin_wait(thread, wait, kClockReadCost + timeout);
  thread.follows_wall_clock = timeout > 0 && is_wall_clock(clock);
}

std::int64_t VirtualClock::timeout_until(int clock, std::int64_t time) const {
  return std::max<std::int64_t>(0, time - now() - (is_wall_clock(clock) ? shared_.wall_offset : 0));
}

void VirtualClock::sleep(Thread& thread) {
  const bool has_clock = thread.call() == SYS_clock_nanosleep;
  if (has_clock && !is_system_clock(thread.int_argument(0)))
    return thread.decline(EINVAL, "clock_nanosleep on a CPU clock");
  timespec request{};
  if (!thread.read(thread.argument(has_clock ? 2 : 0), &request, sizeof request))
    return thread.answer(-EFAULT);
  if (!is_valid_time(request)) return thread.answer(-EINVAL);
  const std::int64_t time = nanoseconds_of(request);
  const bool is_absolute = has_clock && (thread.int_argument(1) & TIMER_ABSTIME) != 0;
  if (is_absolute) return begin_wait_until(thread, Wait::Sleep, thread.int_argument(0), time);
  begin_wait(thread, Wait::Sleep, time + (time > 0 ? kSleepSlack : kClockReadCost));
}

void VirtualClock::get_time(Thread& thread) {
  thread.store(thread.argument(1), timespec_of(read(thread.int_argument(0))));
  thread.answer(0);
}

void VirtualClock::get_time_of_day(Thread& thread) {
  thread.store(thread.argument(0), timeval_of(read(CLOCK_REALTIME)));
  thread.store(thread.argument(1), std::uint64_t{0});
  thread.answer(0);
}

void VirtualClock::get_seconds(Thread& thread) {
  const std::int64_t seconds = read(CLOCK_REALTIME) / kSecond;
  thread.store(thread.argument(0), seconds);
  thread.answer(seconds);
}

}  // namespace pawl::sim::external
