#pragma once
// Tells the other members that this node is alive while one of its steps takes long, so that they hold no
// elections. A frozen process sends nothing, and a step that never ends is announced only for node::kBusyMax.

#include <condition_variable>
#include <functional>
#include <mutex>
#include <thread>

#include "core/base/time.h"

namespace pawl::real {

class BusySignal {
 public:
  /// `send` runs on another thread, only between begin_step() and end_step(). It may use all that belongs to
  /// the loop's thread except the node.
  BusySignal(Duration interval, std::function<void()> send);

  void begin_step(Instant now);
  void end_step() { begin_step(kNever); }

 private:
  void watch(const std::stop_token& stop);

  Duration interval_;
  std::function<void()> send_;
  std::mutex mutex_;
  std::condition_variable_any stopped_;
  /// kNever between steps.
  Instant step_began_ = kNever;
  std::jthread thread_;
};

}  // namespace pawl::real
