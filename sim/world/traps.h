#pragma once
// Faults that wait for a node to reach a coverage point.

#include <cstdint>
#include <functional>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/choice/stream.h"
#include "sim/scenario/plan.h"
#include "sim/world/victims.h"

namespace pawl::sim {

class Traps final : public StepObserver {
 public:
  using Spring = std::function<void(std::uint32_t fault, HostId host)>;

  Traps(const EventQueue& queue, Spring spring) : queue_(queue), spring_(std::move(spring)) {}

  /// It springs once.
  void set(std::uint32_t fault, const FaultPlan& plan, Stream& choices);
  void clear() { traps_.clear(); }

  void before_step() override;
  void after_step(HostId host) override;

 private:
  struct Trap {
    std::uint32_t fault;
    const FaultPlan* plan;
    Stream* choices;
    std::uint32_t point = 0;
    /// Steps at the point that go unharmed. All replicas apply an entry, and the leader is always first.
    std::uint64_t passes = 0;
    /// A run may never reach the point, so another one is drawn then.
    SimTime until{};
    std::uint64_t hits_before_step = 0;
  };

  void draw_point(Trap& trap) const;

  const EventQueue& queue_;
  Spring spring_;
  std::vector<Trap> traps_;
};

}  // namespace pawl::sim
