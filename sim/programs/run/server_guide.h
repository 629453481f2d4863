#pragma once
// Tells the world's nemesis what a run knows of its real servers.

#include <cstdint>
#include <optional>

#include "sim/programs/run/phases.h"
#include "sim/world/fault_guide.h"

namespace pawl::sim::external {

class ServerGuide final : public FaultGuide {
 public:
  explicit ServerGuide(ClusterRun& run) : run_(run) {}

  /// If several clusters have one, the faults take them in turn.
  HostId leader() const override;
  /// Each server in turn, unless they print hints.
  HostId stand_in(Stream& choices) override;
  bool spares(HostId host) const override;
  bool delays_faults() const override { return run_.delays_faults(); }
  void on_fault() override;

 private:
  bool is_named_as_spared(std::uint32_t server) const;

  ClusterRun& run_;
  std::uint64_t fault_count_ = 0;
  std::optional<std::uint64_t> turn_;
};

}  // namespace pawl::sim::external
