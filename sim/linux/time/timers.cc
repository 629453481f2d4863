#include "sim/linux/time/timers.h"

#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/timerfd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <utility>

#include "sim/linux/time/cpu_clocks.h"

namespace pawl::sim::external {

void Timers::create_descriptor(Thread& thread) {
  if (!is_system_clock(thread.int_argument(0))) return thread.answer(-EINVAL);
  const std::int64_t descriptor = tracer_.inject(thread, SYS_eventfd2, {0, thread.argument(1)});
  if (descriptor >= 0)
    timers_.push_back({.group = thread.group,
                       .kind = Timer::Kind::Descriptor,
                       .id = static_cast<int>(descriptor),
                       .clock = thread.int_argument(0)});
  thread.answer(descriptor);
}

/// The timer of the call's first argument. Answers the call if there is none.
Timers::Timer* Timers::named_timer(Thread& thread) {
  const bool is_descriptor = thread.call() == SYS_timerfd_settime || thread.call() == SYS_timerfd_gettime;
  Timer* const timer = find_timer(thread, is_descriptor ? Timer::Kind::Descriptor : Timer::Kind::Posix,
                                  thread.int_argument(0));
  if (timer == nullptr && thread.call() == SYS_timerfd_settime)
    thread.refuse("a duplicated timerfd is not simulated");
  if (timer == nullptr) thread.answer(-EINVAL);
  return timer;
}

void Timers::get_timer(Thread& thread) {
  const Timer* const timer = named_timer(thread);
  if (timer == nullptr) return;
  thread.store(thread.argument(1), itimerspec{timespec_of(timer->interval), timespec_of(time_left(*timer))});
  thread.answer(0);
}

void Timers::get_overrun(Thread& thread) {
  if (const Timer* const timer = named_timer(thread)) thread.answer(timer->overrun);
}

void Timers::delete_timer(Thread& thread) {
  const Timer* const timer = named_timer(thread);
  if (timer == nullptr) return;
  std::erase_if(timers_, [&](const Timer& each) { return &each == timer; });
  thread.answer(0);
}

std::int64_t Timers::now_of(const Timer& timer) const {
  return is_system_clock(timer.clock) ? clock_.now() : cpu_time_of(threads_, timer.clock).value_or(0);
}

Timers::Timer* Timers::find_timer(const Thread& thread, Timer::Kind kind, int id) {
  for (Timer& timer : timers_)
    if (timer.group == thread.group && timer.kind == kind && timer.id == id) return &timer;
  return nullptr;
}

std::int64_t Timers::time_left(const Timer& timer) const {
  return timer.next == kNoDeadline ? 0 : std::max(kMicrosecond, timer.next - now_of(timer));
}

void Timers::create_posix_timer(Thread& thread) {
  Timer timer{.group = thread.group,
              .kind = Timer::Kind::Posix,
              .id = next_timer_id_++,
              .clock = absolute_clock(thread, thread.int_argument(0)),
              .signal = SIGALRM};
  timer.value.sival_int = timer.id;
  if (thread.argument(1) != 0) {
    const auto event = thread.load<sigevent>(thread.argument(1));
    timer.signal = event.sigev_notify == SIGEV_NONE ? 0 : event.sigev_signo;
    timer.value = event.sigev_value;
    if (event.sigev_notify == SIGEV_THREAD_ID) timer.thread_id = event._sigev_un._tid;
  }
  if (timer.signal < 0 || timer.signal >= NSIG ||
      (!is_system_clock(timer.clock) && !cpu_time_of(threads_, timer.clock)))
    return thread.answer(-EINVAL);
  timers_.push_back(timer);
  thread.store(thread.argument(2), timer.id);
  thread.answer(0);
}

void Timers::set_timer(Thread& thread) {
  Timer* const timer = named_timer(thread);
  if (timer == nullptr) return;
  const auto setting = thread.load<itimerspec>(thread.argument(2));
  if (!is_valid_time(setting.it_value) || !is_valid_time(setting.it_interval)) return thread.answer(-EINVAL);
  thread.store(thread.argument(3), itimerspec{timespec_of(timer->interval), timespec_of(time_left(*timer))});
  const std::int64_t time = nanoseconds_of(setting.it_value);
  const bool is_absolute = (thread.int_argument(1) & TIMER_ABSTIME) != 0;
  if (time == 0)
    timer->next = kNoDeadline;
  else if (is_system_clock(timer->clock))
    timer->next = clock_.now() + (is_absolute ? clock_.timeout_until(timer->clock, time) : time);
  else
    timer->next = is_absolute ? time : now_of(*timer) + time;
  timer->follows_wall_clock = is_absolute && is_system_clock(timer->clock) && is_wall_clock(timer->clock);
  timer->interval = nanoseconds_of(setting.it_interval);
  if (timer->kind != Timer::Kind::Descriptor) return thread.answer(0);
  // Setting a timerfd discards its unread expirations.
  tracer_.shared().polls[0] = {timer->id, POLLIN, 0};
  if (tracer_.inject(thread, SYS_poll, {tracer_.address_of(&tracer_.shared().polls), 1, 0}) > 0)
    tracer_.inject(thread, SYS_read,
                   {thread.argument(0), tracer_.address_of(&tracer_.shared().words), sizeof(std::uint64_t)});
  timer->is_wake_due = false;
  timer->may_be_cancelled =
      timer->follows_wall_clock && (thread.int_argument(1) & TFD_TIMER_CANCEL_ON_SET) != 0;
  // As on Linux, the timer is set despite this error.
  thread.answer(time != 0 && take_cancellation(thread, timer->id) ? -ECANCELED : 0);
}

void Timers::set_alarm(Thread& thread) {
  const int which = thread.call() == SYS_alarm ? ITIMER_REAL : thread.int_argument(0);
  constexpr std::array kSignals{SIGALRM, SIGVTALRM, SIGPROF};
  if (which < 0 || which >= std::ssize(kSignals)) return thread.answer(-EINVAL);
  Timer* timer = find_timer(thread, Timer::Kind::Alarm, which);
  if (timer == nullptr)
    timer = &timers_.emplace_back(Timer{
        .group = thread.group,
        .id = which,
        .clock = absolute_clock(thread, which == ITIMER_REAL ? CLOCK_MONOTONIC : CLOCK_PROCESS_CPUTIME_ID),
        .signal = kSignals[static_cast<std::size_t>(which)]});
  const itimerval before{timeval_of(timer->interval), timeval_of(time_left(*timer))};
  if (thread.call() == SYS_getitimer) {
    thread.store(thread.argument(1), before);
    return thread.answer(0);
  }
  itimerval setting{};
  std::int64_t result = 0;
  if (thread.call() == SYS_alarm) {
    setting.it_value.tv_sec = static_cast<std::uint32_t>(thread.argument(0));
    result = (time_left(*timer) + kSecond - 1) / kSecond;
  } else {
    setting = thread.load<itimerval>(thread.argument(1));
    if (!is_valid_time(setting.it_value) || !is_valid_time(setting.it_interval))
      return thread.answer(-EINVAL);
    thread.store(thread.argument(2), before);
  }
  const std::int64_t time = nanoseconds_of(setting.it_value);
  timer->next = time == 0 ? kNoDeadline : now_of(*timer) + time;
  timer->interval = time == 0 ? 0 : nanoseconds_of(setting.it_interval);
  thread.answer(result);
}

/// False while the threads are still starting, and none of them has made a call.
bool Timers::add_expirations(const Timer& timer, std::int64_t count) {
  const auto writer = std::ranges::find_if(
      threads_, [&](const Thread& thread) { return thread.group == timer.group && thread.is_at_call; });
  if (writer == threads_.end()) return false;
  tracer_.shared().words[0] = static_cast<std::uint64_t>(count);
  tracer_.inject(*writer, SYS_write,
                 {static_cast<std::uint64_t>(timer.id), tracer_.address_of(&tracer_.shared().words),
                  sizeof(std::uint64_t)});
  threads_.note_io();
  return true;
}

void Timers::fire() {
  for (Timer& timer : timers_) {
    if (timer.is_wake_due) timer.is_wake_due = !add_expirations(timer, 1);
    if (timer.next == kNoDeadline || timer.next > now_of(timer)) continue;
    const std::int64_t count = timer.interval == 0 ? 1 : 1 + (now_of(timer) - timer.next) / timer.interval;
    if (timer.kind == Timer::Kind::Descriptor) {
      if (!add_expirations(timer, count)) continue;
    } else if (timer.signal != 0) {
      const bool is_alarm = timer.kind == Timer::Kind::Alarm;
      siginfo_t info = signals_.user_signal(timer.signal, 0, is_alarm ? SI_KERNEL : SI_TIMER);
      timer.overrun = static_cast<int>(std::min<std::int64_t>(count - 1, INT_MAX));
      if (!is_alarm) {
        info.si_timerid = timer.id;
        info.si_overrun = timer.overrun;
        info.si_value = timer.value;
      }
      if (timer.thread_id == 0)
        signals_.signal_group(*timer.group, info);
      else if (Thread* target = threads_.find(timer.thread_id))
        signals_.signal_thread(*target, info);
    }
    timer.next = timer.interval == 0 ? kNoDeadline : timer.next + count * timer.interval;
  }
}

std::int64_t Timers::next_deadline() const {
  std::int64_t next = kNoDeadline;
  for (const Timer& timer : timers_)
    if (is_system_clock(timer.clock)) next = std::min(next, timer.next);
  return next;
}

void Timers::on_clock_jump(std::int64_t jump) {
  for (Timer& timer : timers_)
    if (timer.follows_wall_clock && timer.next != kNoDeadline) timer.next -= jump;
}

void Timers::on_clock_set() {
  for (Timer& timer : timers_)
    if (timer.may_be_cancelled) timer.is_cancelled = timer.is_wake_due = true;
}

bool Timers::take_cancellation(const Thread& thread, int descriptor) {
  Timer* const timer = find_timer(thread, Timer::Kind::Descriptor, descriptor);
  if (timer == nullptr || !timer->may_be_cancelled) return false;
  timer->is_wake_due = false;
  return std::exchange(timer->is_cancelled, false);
}

void Timers::on_move(const Group& group, const HeldFile& file) {
  for (Timer& timer : timers_)
    if (timer.group == &group && timer.kind == Timer::Kind::Descriptor && timer.id == file.closed)
      timer.id = file.duplicate;
}

void Timers::on_close(const Group& group, std::uint32_t first, std::uint32_t last) {
  std::erase_if(timers_, [&](const Timer& timer) {
    return timer.group == &group && timer.kind == Timer::Kind::Descriptor &&
           static_cast<std::uint32_t>(timer.id) - first <= last - first;
  });
}

void Timers::on_exec(const Group& group) {
  std::erase_if(
      timers_, [&](const Timer& timer) { return timer.group == &group && timer.kind != Timer::Kind::Alarm; });
}

void Timers::on_exit(const Group& group) {
  std::erase_if(timers_, [&](const Timer& timer) { return timer.group == &group; });
}

}  // namespace pawl::sim::external
