#pragma once
// What the faults of a run mean for the clients of its workload: how often they call, whom, and when they
// write in a burst. Most bugs need calls just before a fault and just after the service has resumed. The
// calls in between mostly cost time.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>

#include "sim/programs/plan/run_style.h"
#include "sim/world/occurrence.h"

namespace pawl::sim::external {

class FaultLoad {
 public:
  FaultLoad(const RunStyle& style, Stream& choices) : style_(style), choices_(choices) {}

  /// The fault with this number is due at that time.
  void on_planned(std::uint32_t fault, SimTime at) { planned_[fault] = at; }
  void on_fault(const Occurrence& fault);
  void on_healed(const Occurrence& fault);
  /// Something has happened around which the clients are dense.
  void on_change(SimTime at) { last_change_ = std::max(last_change_, at); }

  /// Returns the time between the calls of a client whose usual one is `dense`. While `are_faults_delayed`,
  /// no fault that is due will strike.
  Duration interval(Duration dense, SimTime now, bool are_faults_delayed) const;
  /// The index of a server that is cut off or stopped, and may still believe that it leads.
  std::optional<std::uint32_t> struck_host() const;

  struct Burst {
    /// The index of a server.
    std::uint32_t host = 0;
    SimTime at;
  };
  /// A run has at most one.
  const std::optional<Burst>& burst() const { return burst_; }

 private:
  const RunStyle& style_;
  Stream& choices_;
  std::map<std::uint32_t, SimTime> planned_;
  SimTime last_change_;
  HostId struck_ = kNoHost;
  std::optional<Burst> burst_;
};

}  // namespace pawl::sim::external
