#pragma once
// How long a run waits before it gives up on a program. Each time follows from the scenario's time for
// recovery, so one setting suits a run to a slow program.

#include <algorithm>
#include <cstdint>
#include <optional>

#include "core/base/time.h"

namespace pawl::sim::external {

inline std::int64_t in_ms(Duration duration) { return duration.ns / milliseconds(1).ns; }

struct WaitingTimes {
  /// TCP and many programs double the pause between their retries, so after a long outage the next one may be
  /// as long away.
  WaitingTimes(Duration usual_recovery, std::optional<Duration> usual_final_timeout, Duration outage)
      : recovery(usual_recovery + outage),
        final_timeout(usual_final_timeout.transform([&](Duration time) { return time + outage; })) {}

  /// For the servers to become ready. After the faults also for them to answer, and for drivers to call them.
  Duration recovery;
  /// Replaces the usual call(), if the workload's block asks for that.
  std::optional<Duration> final_timeout;

  /// For `setup`, for `check`, and for the drivers to stop.
  Duration command() const { return std::max(recovery, seconds(90)); }
  /// For the replicas to converge, for each final read to succeed, and for a client program to start.
  Duration call() const { return final_timeout.value_or(std::max(recovery, seconds(30))); }
  /// For all final reads of nodes together.
  Duration final_reads() const { return call() * 4; }
};

}  // namespace pawl::sim::external
