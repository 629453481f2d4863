#pragma once
// timerfd, POSIX timers and alarms, on virtual time. A timerfd is really an eventfd to which expirations are
// added, which reads and polls in the same way.

#include <csignal>
#include <cstdint>
#include <list>

#include "sim/linux/threads/signals.h"

namespace pawl::sim::external {

class Timers {
 public:
  Timers(Tracer& tracer, ThreadTable& threads, const VirtualClock& clock, Signals& signals)
      : tracer_(tracer), threads_(threads), clock_(clock), signals_(signals) {}

  // System calls.
  void create_descriptor(Thread& thread);
  void create_posix_timer(Thread& thread);
  /// timerfd_settime and timer_settime.
  void set_timer(Thread& thread);
  /// timerfd_gettime and timer_gettime.
  void get_timer(Thread& thread);
  void get_overrun(Thread& thread);
  void delete_timer(Thread& thread);
  /// alarm, setitimer and getitimer.
  void set_alarm(Thread& thread);

  /// Of all timers that are due.
  void fire();
  std::int64_t next_deadline() const;

  /// The wall clock has jumped or drifted by so much.
  void on_clock_jump(std::int64_t jump);
  /// It was a jump, which cancels the descriptors that have TFD_TIMER_CANCEL_ON_SET.
  void on_clock_set();
  /// The thread's call on this descriptor is about to end. Whether it must fail with ECANCELED.
  bool take_cancellation(const Thread& thread, int descriptor);
  /// A duplicate of the group's descriptor takes its place.
  void on_move(const Group& group, const HeldFile& file);
  /// The group closes these descriptors.
  void on_close(const Group& group, std::uint32_t first, std::uint32_t last);
  void on_exec(const Group& group);
  void on_exit(const Group& group);

 private:
  struct Timer {
    enum class Kind : std::uint8_t { Descriptor, Posix, Alarm };
    Group* group = nullptr;
    Kind kind = Kind::Alarm;
    int id = 0;
    /// A system clock, or a CPU clock that names its owner.
    int clock = CLOCK_MONOTONIC;
    /// On the monotonic clock, or on that CPU clock.
    std::int64_t next = kNoDeadline;
    /// It was set to a time on the wall clock.
    bool follows_wall_clock = false;
    /// It was also set with TFD_TIMER_CANCEL_ON_SET.
    bool may_be_cancelled = false;
    /// No call has reported that yet.
    bool is_cancelled = false;
    /// The cancellation has yet to make the descriptor readable.
    bool is_wake_due = false;
    std::int64_t interval = 0;
    /// The expirations that its last signal stood for, beyond the first.
    int overrun = 0;
    /// 0: none is sent.
    int signal = 0;
    sigval value{};
    /// 0: any thread.
    int thread_id = 0;
  };

  Timer* find_timer(const Thread& thread, Timer::Kind kind, int id);
  Timer* named_timer(Thread& thread);
  std::int64_t now_of(const Timer& timer) const;
  std::int64_t time_left(const Timer& timer) const;
  bool add_expirations(const Timer& timer, std::int64_t count);

  Tracer& tracer_;
  ThreadTable& threads_;
  const VirtualClock& clock_;
  Signals& signals_;
  /// Each belongs to a living group.
  std::list<Timer> timers_;
  int next_timer_id_ = 0;
};

}  // namespace pawl::sim::external
