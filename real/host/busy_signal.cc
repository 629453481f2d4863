#include "real/host/busy_signal.h"

#include <chrono>
#include <utility>

#include "core/node/liveness.h"
#include "real/base/clock.h"

namespace pawl::real {

BusySignal::BusySignal(Duration interval, std::function<void()> send)
    : interval_(interval),
      send_(std::move(send)),
      thread_([this](const std::stop_token& stop) { watch(stop); }) {}

void BusySignal::begin_step(Instant now) {
  const std::scoped_lock lock(mutex_);
  step_began_ = now;
}

void BusySignal::watch(const std::stop_token& stop) {
  std::unique_lock lock(mutex_);
  while (!stopped_.wait_for(lock, stop, std::chrono::nanoseconds(interval_.ns),
                            [&] { return stop.stop_requested(); })) {
    if (step_began_ == kNever) continue;
    const Duration elapsed = read_monotonic() - step_began_;
    if (elapsed.ns >= interval_.ns / 2 && elapsed < node::kBusyMax) send_();
  }
}

}  // namespace pawl::real
