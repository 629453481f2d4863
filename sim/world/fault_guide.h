#pragma once
// What a system can tell the nemesis about a run beyond the standing of its nodes.

#include <cstdint>
#include <string>

#include "sim/choice/stream.h"
#include "sim/system/system.h"
#include "sim/world/occurrence.h"

namespace pawl::sim {

/// What a guide can ask of the nemesis. Each request takes effect in an event of its own.
class FaultControls {
 public:
  virtual ~FaultControls() = default;

  /// The host has shown the signal of the rule with this number in the plan. The clause says what it did.
  /// This has no effect, and returns false, before the world has begun its faults, while the rule's last
  /// fault is under way, and in the pause after it.
  virtual bool trigger(std::uint32_t rule, HostId host, std::string clause) = 0;
  /// If the fault with this number stands, it ends after this delay at the latest.
  virtual void end_early(std::uint32_t fault, Range delay_ms) = 0;
  virtual void end_all() = 0;
};

class FaultGuide {
 public:
  virtual ~FaultGuide() = default;

  /// Asked if no node's standing says that it leads. May be kNoHost.
  virtual HostId leader() const = 0;
  /// Whom a fault that needs a leader strikes while there is none. kNoHost: it waits for one.
  virtual HostId stand_in(Stream& choices) = 0;
  /// A fault strikes it only if it names it. One host at least is not spared.
  virtual bool spares(HostId host) const = 0;
  /// Whether a fault that is due must wait. It is then tried again within a second.
  virtual bool delays_faults() const = 0;
  /// The system has asked for a time without faults, and that is not over. Even a trap does not spring then.
  virtual bool is_quiet() const = 0;
  /// The nemesis calls this before the run.
  virtual void set_controls(FaultControls& controls) = 0;
  /// The timer of the plan's fault with this number will fire at that time.
  virtual void on_planned(std::uint32_t fault, SimTime at) = 0;
  /// A fault has begun, and is to last so long. `signal` is as in FaultControls::trigger(), or empty. The
  /// guide carries out the faults that strike a part of a host: its processes, a thread or its connections.
  virtual void on_fault(const Occurrence& fault, Duration lasts, const std::string& signal) = 0;
  virtual void on_healed(const Occurrence& fault) = 0;
  /// Whether the hosts may still replicate through a cut of one direction, as real servers do.
  virtual bool needs_both_directions_cut() const = 0;
};

}  // namespace pawl::sim
