#pragma once
// poll, select and epoll, and the calls that wait for a signal or yield.

#include <poll.h>

#include <vector>

#include "sim/linux/descriptors/descriptors.h"
#include "sim/linux/descriptors/io_waits.h"
#include "sim/linux/threads/signals.h"

namespace pawl::sim::external {

class Polling final : IoWaiter {
 public:
  Polling(Tracer& tracer, const VirtualClock& clock, IoWaits& waits, Signals& signals,
          Descriptors& descriptors, const Streams& streams)
      : tracer_(tracer),
        clock_(clock),
        waits_(waits),
        signals_(signals),
        descriptors_(descriptors),
        streams_(streams) {}

  // System calls.
  /// Any that waits for descriptors or signals.
  void wait(Thread& thread);
  void yield(Thread& thread) { waits_.yield(thread, *this); }

  /// Whether the thread waits in one of these calls, and for standard input among others.
  bool awaits_input(Thread& thread);

 private:
  void try_call(Thread& thread) override;
  std::optional<std::vector<pollfd>> awaited(Thread& thread) override;
  void time_out(Thread& thread) override;
  std::vector<pollfd> polled_files(const Thread& thread) const;
  void try_poll(Thread& thread);
  bool poll_now(Thread& thread, std::vector<pollfd>& files);
  void finish_poll(Thread& thread, const std::vector<pollfd>& files);
  bool is_only_input(Thread& thread, const std::vector<pollfd>& files);
  std::int64_t try_epoll(Thread& thread);

  Tracer& tracer_;
  const VirtualClock& clock_;
  IoWaits& waits_;
  Signals& signals_;
  Descriptors& descriptors_;
  const Streams& streams_;
};

}  // namespace pawl::sim::external
