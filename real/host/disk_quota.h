#pragma once
// Gives the node's disk quota (core/node/disk_quota.h) the measurements of the volume, and reports its state.

#include <cstdint>
#include <optional>
#include <vector>

#include "real/disk/reclaim_space.h"
#include "real/disk/volume_monitor.h"
#include "real/host/host.h"
#include "real/options/numbers.h"

namespace pawl::real {

/// node::fit_to_volume() for the folder's volume.
machine::Retention retention_for(const Folder& folder, const machine::Retention& wanted);

class DiskQuota final : public TurnHook {
 public:
  /// Adds itself to the host, unless the folder is in memory. It follows changes of `numbers`.
  DiskQuota(Host& host, const Folder& folder, const Backend& backend, const Numbers& numbers, const Log& log);

  void before_step() override;
  void after_step(Instant now) override;
  bool is_drained() const override { return true; }
  void add_fills(std::vector<Fill>& fills) const override;
  void on_checkpoint(GroupId group) override;
  /// Null if the folder is in memory.
  ReclaimSpace reclaimer() {
    return monitor_ ? ReclaimSpace([this] { return monitor_->request_compaction(); }) : nullptr;
  }

 private:
  void update();
  void measure(GroupId group, bool is_checkpoint);

  Host& host_;
  const Numbers& numbers_;
  Log log_;
  std::optional<VolumeMonitor> monitor_;
  VolumeUsage volume_;
  struct GroupSize {
    /// At its last checkpoint. Later deletions cannot be compacted away yet.
    std::uint64_t checkpointed = 0;
    /// Its part of live_bytes_.
    std::uint64_t counted = 0;
  };
  std::vector<GroupSize> sizes_;
  std::uint64_t live_bytes_ = 0;
  /// The next one that update() measures.
  std::size_t next_group_ = 0;
  bool was_reached_ = false;
  Instant update_at_;
};

}  // namespace pawl::real
