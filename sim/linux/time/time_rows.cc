// The rows of call_table.h for clocks and timers.

#include <cerrno>

#include "sim/linux/call_table.h"
#include "sim/linux/kernel.h"

namespace pawl::sim::external {

CallSection time_rows() {
  return {
      "Time",
      {
          simulated({"clock_gettime"}, handler<&CpuClocks::get_time>, "clocks cpu_time",
                    "A read takes at least 1 µs. CPU time is the simulated time that has passed while the "
                    "thread ran."),
          simulated({"clock_getres"}, handler<&CpuClocks::get_resolution>, "clocks",
                    "Every clock counts nanoseconds."),
          simulated({"gettimeofday"}, handler<&VirtualClock::get_time_of_day>, "clocks",
                    "The host's simulated wall clock."),
          simulated({"time"}, handler<&VirtualClock::get_seconds>, "clocks", "As `gettimeofday`."),
          simulated({"times"}, handler<&CpuClocks::get_times>, "cpu_time",
                    "All CPU time counts as user time."),
          simulated({"getrusage"}, handler<&CpuClocks::get_usage>, "cpu_time",
                    "As `times`. Memory use is a fixed 64 MiB, and the other counters are 0."),
          simulated({"nanosleep clock_nanosleep"}, handler<&VirtualClock::sleep>, "timeouts invalid_times",
                    "Waits in simulated time, and for a relative time 50 µs longer. An absolute time on the "
                    "wall clock follows its jumps. A CPU clock is refused."),
          simulated({"alarm setitimer getitimer"}, handler<&Timers::set_alarm>,
                    "signals_interrupt cpu_timers", "Runs on simulated time or CPU time."),
          simulated({"timer_create"}, handler<&Timers::create_posix_timer>, "posix_timers",
                    "As `setitimer`."),
          simulated({"timerfd_create"}, handler<&Timers::create_descriptor>, "timer_descriptor",
                    "Runs on simulated time. Only the original descriptor can set it or get `ECANCELED`."),
          simulated({"timer_settime timerfd_settime"}, handler<&Timers::set_timer>,
                    "posix_timers timer_descriptor",
                    "An absolute time on the wall clock follows its jumps. With `TFD_TIMER_CANCEL_ON_SET`, "
                    "a jump gives `ECANCELED`."),
          simulated({"timer_gettime timerfd_gettime"}, handler<&Timers::get_timer>, "posix_timers",
                    "Gives the simulated time that is left."),
          simulated({"timer_getoverrun"}, handler<&Timers::get_overrun>, "posix_timers",
                    "Counts the expirations that one signal stood for."),
          simulated({"timer_delete"}, handler<&Timers::delete_timer>, "posix_timers", "Stops the timer."),
          refused({"clock_settime settimeofday adjtimex clock_adjtime"}, EPERM,
                  "Only the simulator's faults set a clock."),
      }};
}

}  // namespace pawl::sim::external
