#pragma once
// The faults that stand on a part of a host: on its processes, on one thread, or on some of its connections.
// The world begins and ends them, and the hosts ask what they mean. Hosts are given by their indexes.

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "sim/base/event_queue.h"
#include "sim/linux/net/segment.h"
#include "sim/scenario/plan.h"

namespace pawl::sim::external {

class PartialFaults {
 public:
  PartialFaults(std::uint32_t server_count, Stream& choices)
      : server_count_(server_count), choices_(choices) {}

  /// Both return false for a kind of fault that does not belong here. A fault that follows a signal holds the
  /// host's next connection for certain, because the signal's own request may be on its way.
  bool begin(FaultKind kind, std::uint32_t host, SimTime until, bool follows_signal);
  bool end(FaultKind kind, std::uint32_t host);

  bool stops_processes(std::uint32_t host) const;
  /// If a thread of this host is to stop, returns when it goes on.
  std::optional<SimTime> thread_stop(std::uint32_t host) const;

  /// The segment has arrived at this host. Returns whether it must wait, and may decide to hold its
  /// connection.
  bool holds(std::uint32_t host, const Segment& segment, SimTime now);
  /// Until when such a segment must wait. It is in the past if its connection is not held.
  SimTime held_until(const Segment& segment) const;

 private:
  struct Hold {
    SimTime until;
    /// It is empty if both directions are held.
    std::optional<bool> is_from_initiator;
  };
  struct Standing {
    FaultKind kind = FaultKind::StopProcess;
    std::uint32_t host = 0;
    SimTime until;
    // The rest is only for held connections.
    std::uint64_t connections_left = 0;
    bool takes_next = false;
    bool spares_clients = false;
    /// By connection. Those that the fault has passed over have a time in the past.
    std::map<std::uint64_t, Hold> holds{};
  };

  const Standing* find(FaultKind kind, std::uint32_t host) const;
  Hold draw_hold(Standing& fault, const Segment& segment, SimTime now);

  std::uint32_t server_count_;
  Stream& choices_;
  std::vector<Standing> standing_;
};

}  // namespace pawl::sim::external
