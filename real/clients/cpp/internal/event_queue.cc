#include "real/clients/cpp/internal/event_queue.h"

#include <algorithm>

#include "real/base/clock.h"

namespace pawl::client {
namespace {

class WakeUp final : public Completion {
 public:
  void complete(bool /*ok*/) override {}
};

gpr_timespec deadline_at(Instant at) {
  if (at == kNever) return gpr_inf_future(GPR_CLOCK_MONOTONIC);
  // gRPC rounds up to milliseconds, so it would wait for a time that has only just passed.
  if (at == Instant{}) return gpr_inf_past(GPR_CLOCK_MONOTONIC);
  const Duration left = std::max(at - real::read_monotonic(), Duration{});
  return gpr_time_add(gpr_now(GPR_CLOCK_MONOTONIC), gpr_time_from_nanos(left.ns, GPR_TIMESPAN));
}

}  // namespace

EventQueue::Interrupt::Interrupt(EventQueue& queue, const std::stop_token& stop)
    : on_stop_(stop, [this, &queue] {
        static WakeUp wake_up;
        alarm_.emplace().Set(queue.get(), deadline_at(Instant{}), static_cast<Completion*>(&wake_up));
      }) {}

EventQueue::~EventQueue() {
  queue_.Shutdown();
  void* tag = nullptr;
  bool ok = false;
  while (queue_.Next(&tag, &ok)) static_cast<Completion*>(tag)->complete(ok);
}

bool EventQueue::poll(Instant until) {
  void* tag = nullptr;
  bool ok = false;
  if (queue_.AsyncNext(&tag, &ok, deadline_at(until)) != grpc::CompletionQueue::GOT_EVENT) return false;
  ++event_count_;
  static_cast<Completion*>(tag)->complete(ok);
  return true;
}

}  // namespace pawl::client
