#pragma once
// What a system can tell the nemesis about a run beyond the standing of its nodes.

#include <functional>

#include "sim/choice/stream.h"
#include "sim/system/system.h"
#include "sim/world/occurrence.h"

namespace pawl::sim {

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
  /// The guide calls `heal` when such a time begins, to end the faults that stand.
  virtual void set_healer(std::function<void()> heal) = 0;
  /// A fault has begun.
  virtual void on_fault(const Occurrence& fault) = 0;
  /// Whether the hosts may still replicate through a cut of one direction, as real servers do.
  virtual bool needs_both_directions_cut() const = 0;
};

}  // namespace pawl::sim
