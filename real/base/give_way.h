#pragma once
// Work that nobody waits for, in the pauses of those who serve. A request passes through half a dozen threads
// that sleep and wake; where cores are few, one that computes for long makes each of them wait for its turn.

#include <sys/resource.h>
#include <unistd.h>

namespace pawl::real {

/// As `nice` counts: of a core that both want, the thread gets a third or a ninth of what another gets. Never
/// nothing, so that its work gets done on a machine that is never idle.
enum class Nice : int { Somewhat = 5, Very = 10 };

/// The calling thread gives way from now on, by so much more than the process does. Without privileges there
/// is no way back. Where it is not allowed nothing changes.
inline void give_way(Nice by) {
  const int usual = getpriority(PRIO_PROCESS, static_cast<id_t>(getpid()));
  setpriority(PRIO_PROCESS, static_cast<id_t>(gettid()), usual + static_cast<int>(by));
}

}  // namespace pawl::real
