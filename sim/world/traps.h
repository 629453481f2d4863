#pragma once
// Faults that wait for a node to reach a coverage point, or to send a message of some type.

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/choice/stream.h"
#include "sim/scenario/plan.h"
#include "sim/world/message_census.h"
#include "sim/world/victims.h"

namespace pawl::sim {

class Traps final : public StepObserver {
 public:
  /// The step in which a trap has sprung.
  struct Catch {
    HostId host;
    /// Empty at a coverage point.
    std::string message_type{};
    /// The step's effects are done.
    bool is_after_sending = false;
    /// In place of a trap, a rule has followed this signal. It is a clause such as "n1 logged `ready`".
    std::string signal{};
  };
  using Spring = std::function<void(std::uint32_t fault, const Catch& caught)>;

  Traps(const EventQueue& queue, Spring spring) : queue_(queue), spring_(std::move(spring)) {}

  /// It springs once.
  void set(std::uint32_t fault, const FaultPlan& plan, Stream& choices);
  void clear() { traps_.clear(); }

  void before_step() override;
  void after_step(HostId host) override;
  void before_sending(HostId host, std::span<const SentMessage> messages) override;
  void after_sending(HostId host) override;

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
    /// Instead of a point.
    MessageCensus::TypeSet types = 0;
    /// Only a message counts whose type its sender has not sent lately.
    bool needs_fresh_type = false;
    /// Its host is set from before_sending() to after_sending() of the step that has sprung the trap.
    Catch caught{};
  };

  void draw_point(Trap& trap);
  MessageCensus::TypeSet draw_types(const Trap& trap);
  void spring_caught(HostId host, bool is_after_sending);

  const EventQueue& queue_;
  Spring spring_;
  std::vector<Trap> traps_;
  MessageCensus census_;
};

}  // namespace pawl::sim
