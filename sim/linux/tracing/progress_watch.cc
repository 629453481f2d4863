#include "sim/linux/tracing/progress_watch.h"

#include <fmt/format.h>

#include <ctime>

#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {
namespace {

constexpr std::int64_t kProgressWindow = 100 * kMillisecond;
constexpr std::int64_t kWindowCpuSecondsMax = 10;
/// A few long steps are left to the step timeout.
constexpr std::uint64_t kUnwatchedSteps = 4;

/// 0 if there is no such process.
std::int64_t cpu_seconds_of(pid_t process) {
  clockid_t clock{};
  timespec time{};
  return clock_getcpuclockid(process, &clock) == 0 && clock_gettime(clock, &time) == 0 ? time.tv_sec : 0;
}

}  // namespace

void ProgressWatch::check(pid_t process, std::int64_t now, bool has_sent) {
  if (has_sent || now - window_start_ >= kProgressWindow) {
    window_start_ = now;
    silent_steps_ = 0;
    return;
  }
  if (++silent_steps_ < kUnwatchedSteps) return;
  const std::int64_t cpu_seconds = cpu_seconds_of(process);
  if (silent_steps_ == kUnwatchedSteps) cpu_seconds_before_ = cpu_seconds;
  if (cpu_seconds - cpu_seconds_before_ <= kWindowCpuSecondsMax) return;
  throw CannotSimulate(fmt::format(
      "a node has computed for {} CPU seconds within {} simulated ms without sending a message; look for a "
      "busy loop, such as a retry without a pause",
      kWindowCpuSecondsMax, kProgressWindow / kMillisecond));
}

}  // namespace pawl::sim::external
