#pragma once
// Limits the data of a node's groups to a part of its volume, so that deletes, expiry, sequences, locks and
// backups keep their space. As with the memory quota, a leader checks it before a request enters the log.

#include <cstdint>
#include <vector>

#include "core/base/ids.h"
#include "core/machine/requests/retention.h"
#include "core/node/group/disk_watch.h"

namespace pawl::node {

/// Of an idempotency record on disk.
inline constexpr std::uint64_t kStoredRecordBytes = 128;

/// What the host knows of the volume with the data directory. The default sets no limit.
struct Volume {
  std::uint64_t directory_bytes = 0;
  std::uint64_t free_bytes = UINT64_MAX / 4;
  /// The operator's quota; 0 derives it from the size of the volume.
  std::uint64_t quota_bytes = 0;
};

/// History and idempotency records with UUIDv7 keys take disk space too, but their writes must not be
/// refused. So a small volume lowers their limits, except one that is set above its default.
machine::Retention fit_to_volume(machine::Retention wanted, std::uint64_t capacity_bytes);

class DiskQuota {
 public:
  explicit DiskQuota(std::uint64_t groups) : groups_(groups) {}

  void set_volume(const Volume& volume) { volume_ = volume; }
  struct Usage {
    /// Of keys, values and sequences.
    std::uint64_t data_bytes = 0;
    /// Of the requests that are not applied yet.
    std::uint64_t pending_bytes = 0;
    std::uint64_t free_form_keys = 0;
  };
  void record(GroupId group, const Usage& usage);

  std::uint64_t data_bytes() const { return total_.data_bytes; }
  /// The data must not grow once it has reached this size.
  std::uint64_t quota_bytes() const;
  bool is_reached() const { return data_bytes() >= quota_bytes(); }
  DiskAllowance allowance_of(GroupId group) const;

 private:
  Volume volume_;
  std::vector<Usage> groups_;
  Usage total_;
};

}  // namespace pawl::node
