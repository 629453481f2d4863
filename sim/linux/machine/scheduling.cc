#include "sim/linux/machine/scheduling.h"

#include <sched.h>

#include <algorithm>
#include <bit>
#include <cerrno>

#include "core/base/check.h"
#include "sim/linux/time/virtual_clock.h"

namespace pawl::sim::external {

Scheduling::Scheduling(ThreadTable& threads, std::uint32_t cpu_count) : threads_(threads) {
  PAWL_CHECK(cpu_count >= 1 && cpu_count <= 64);
  cpus_ = UINT64_MAX >> (64 - cpu_count);
}

/// Those of the thread with this ID; 0 is the caller. Answers the call if there is none.
SchedulingHints* Scheduling::hints_for(Thread& thread, int id) {
  if (Thread* const named = id == 0 ? &thread : threads_.find(id)) return &named->scheduling;
  thread.answer(-ESRCH);
  return nullptr;
}

void Scheduling::get_affinity(Thread& thread) {
  if (thread.int_argument(1) < static_cast<int>(sizeof cpus_)) return thread.answer(-EINVAL);
  const SchedulingHints* const hints = hints_for(thread, thread.int_argument(0));
  if (hints == nullptr) return;
  thread.store(thread.argument(2), hints->cpus & cpus_);
  thread.answer(sizeof cpus_);
}

void Scheduling::set_affinity(Thread& thread) {
  SchedulingHints* const hints = hints_for(thread, thread.int_argument(0));
  if (hints == nullptr) return;
  std::uint64_t cpus = 0;
  if (!thread.read(thread.argument(2), &cpus, std::min(sizeof cpus, thread.argument(1))))
    return thread.answer(-EFAULT);
  if ((cpus & cpus_) == 0) return thread.answer(-EINVAL);
  hints->cpus = cpus;
  thread.answer(0);
}

void Scheduling::get_cpu(Thread& thread) const {
  thread.store(thread.argument(0), std::countr_zero(thread.scheduling.cpus & cpus_));
  thread.store(thread.argument(1), 0);
  thread.answer(0);
}

/// A process group or a user is represented by the caller.
void Scheduling::get_priority(Thread& thread) {
  constexpr int kNiceBias = 20;
  if (const auto* hints =
          hints_for(thread, thread.int_argument(0) == PRIO_PROCESS ? thread.int_argument(1) : 0))
    thread.answer(kNiceBias - hints->nice);
}

void Scheduling::set_priority(Thread& thread) {
  auto* const hints = hints_for(thread, thread.int_argument(0) == PRIO_PROCESS ? thread.int_argument(1) : 0);
  if (hints == nullptr) return;
  hints->nice = std::clamp(thread.int_argument(2), PRIO_MIN, PRIO_MAX - 1);
  thread.answer(0);
}

void Scheduling::get_policy(Thread& thread) {
  if (thread.int_argument(0) < 0) return thread.answer(-EINVAL);
  if (const auto* hints = hints_for(thread, thread.int_argument(0))) thread.answer(hints->policy);
}

void Scheduling::set_policy(Thread& thread) {
  const int policy = thread.int_argument(1) & ~SCHED_RESET_ON_FORK;
  if (thread.int_argument(0) < 0 || policy < SCHED_OTHER || policy > SCHED_IDLE)
    return thread.answer(-EINVAL);
  auto* const hints = hints_for(thread, thread.int_argument(0));
  if (hints == nullptr) return;
  hints->policy = policy;
  hints->priority = thread.load<int>(thread.argument(2));
  thread.answer(0);
}

void Scheduling::get_parameter(Thread& thread) {
  if (thread.int_argument(0) < 0) return thread.answer(-EINVAL);
  const auto* const hints = hints_for(thread, thread.int_argument(0));
  if (hints == nullptr) return;
  thread.store(thread.argument(1), hints->priority);
  thread.answer(0);
}

void Scheduling::set_parameter(Thread& thread) {
  if (thread.int_argument(0) < 0) return thread.answer(-EINVAL);
  auto* const hints = hints_for(thread, thread.int_argument(0));
  if (hints == nullptr) return;
  hints->priority = thread.load<int>(thread.argument(1));
  thread.answer(0);
}

void Scheduling::get_time_slice(Thread& thread) {
  if (hints_for(thread, thread.int_argument(0)) == nullptr) return;
  thread.store(thread.argument(1), timespec_of(kMillisecond));
  thread.answer(0);
}

}  // namespace pawl::sim::external
