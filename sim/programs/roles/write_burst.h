#pragma once
// A burst of a hundred writes at once to one server, which fills the log of a leader that is about to lose
// its role. Each host of a client runs its share as further copies of that client. The writes go to registers
// that no workload reads, so their answers do not matter.

#include <cstdint>
#include <vector>

#include "sim/programs/host/host.h"
#include "sim/programs/run/run_parts.h"

namespace pawl::sim::external {

class WriteBurst {
 public:
  WriteBurst(RunParts& run, std::uint32_t index, Host& host) : run_(run), index_(index), host_(host) {}

  /// Starts the copies when the burst is due, and removes them when their time is over.
  void direct();
  /// The copy in this slot has ended.
  void remove(Host::Slot slot);

 private:
  void start(const std::string& server);

  RunParts& run_;
  std::uint32_t index_;
  Host& host_;
  bool has_started_ = false;
  std::vector<Host::Slot> copies_;
};

}  // namespace pawl::sim::external
