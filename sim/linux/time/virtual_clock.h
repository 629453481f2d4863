#pragma once
// The program's clocks, and the calls that read them or sleep.

#include <sys/time.h>

#include <cstdint>
#include <ctime>
#include <utility>

#include "sim/linux/tracing/thread_table.h"

namespace pawl::sim::external {

inline constexpr std::int64_t kMicrosecond = 1'000;
inline constexpr std::int64_t kMillisecond = 1'000'000;
inline constexpr std::int64_t kSecond = 1'000'000'000;
/// As a timeout.
inline constexpr std::int64_t kForever = -1;

/// Both limit the result to a range in which sums cannot overflow.
std::int64_t nanoseconds_of(const timespec& time);
std::int64_t nanoseconds_of(const timeval& time);
bool is_valid_time(const timespec& time);
bool is_valid_time(const timeval& time);
/// Whether this ID names a clock that runs while the program waits.
bool is_system_clock(int clock);
timespec timespec_of(std::int64_t nanoseconds);
timeval timeval_of(std::int64_t nanoseconds);

/// The time of a file may lie before 1970.
inline timespec file_timespec(std::int64_t time) {
  const std::int64_t fraction = (time % kSecond + kSecond) % kSecond;
  return {(time - fraction) / kSecond, fraction};
}

class VirtualClock {
 public:
  explicit VirtualClock(SharedData& shared) : shared_(shared) {}

  /// Monotonic.
  std::int64_t now() const { return shared_.now; }
  /// Never moves the clock back: it may be ahead of the simulation.
  void advance_to(std::int64_t time);
  std::int64_t wall_time() const { return now() + shared_.wall_offset; }
  /// Returns by how much the wall clock has jumped.
  std::int64_t set_wall_offset(std::int64_t offset) {
    return offset - std::exchange(shared_.wall_offset, offset);
  }
  /// A thread gets the CPU. It yields at its first clock read after `slice`.
  void begin_turn(std::int64_t slice);
  /// Adds the time that has passed in its turn to its CPU time.
  void charge(Thread& thread);
  bool is_turn_over() const { return now() > shared_.yield_at; }

  /// As the vDSO does it, at the same cost.
  std::int64_t read(int clock);
  /// The timeout that ends when this clock shows `time`.
  std::int64_t timeout_until(int clock, std::int64_t time) const;
  void begin_wait(Thread& thread, Wait wait, std::int64_t timeout) const;
  /// Begins a wait that ends when this clock shows `time`.
  void begin_wait_until(Thread& thread, Wait wait, int clock, std::int64_t time) const;

  // System calls.
  void sleep(Thread& thread);
  void get_time(Thread& thread);
  void get_time_of_day(Thread& thread);
  void get_seconds(Thread& thread);

 private:
  SharedData& shared_;
  std::int64_t charged_until_ = 0;
};

}  // namespace pawl::sim::external
