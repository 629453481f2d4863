#pragma once
// Reports problems with the local disk, and gives up leadership when it is stalled or full.

#include <cstdint>

#include "core/node/group/disk_watch.h"
#include "core/node/group/leadership_transfer.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class DiskHealth {
 public:
  explicit DiskHealth(const DiskLimits& limits) : watch_(limits) {}

  const DiskWatch& watch() const { return watch_; }
  void on_write(Instant now, PersistSeq seq, std::uint64_t bytes) { watch_.writes(now, seq, bytes); }
  void on_persisted(PersistSeq seq, StepContext& ctx);
  void on_free_space(std::uint64_t bytes, StepContext& ctx);
  /// Whether the message offers leadership that the disk cannot support.
  bool declines(const raft::Message& message) const;
  /// Call in every step, before admission.
  void check(LeadershipTransfer& transfer, StepContext& ctx);
  Instant wake_at(const StepContext& ctx) const;

 private:
  DiskWatch watch_;
  Instant retry_transfer_at_;
};

}  // namespace pawl::node
