#pragma once
// Keeps the disk that a `prepare` command or a first start has left from one invocation to the next. A disk
// is used only for the same command on the same host, and only while every real file that the command has
// looked at is unchanged.

#include <cstdint>
#include <filesystem>
#include <optional>
#include <string>

#include "sim/linux/disk/disk_image.h"
#include "sim/programs/host/host_setup.h"
#include "sim/programs/host/real_inputs.h"

namespace pawl::sim::external {

/// $PAWL_SIM_CACHE, or else pawl-sim in the user's cache directory. Empty if there is no cache.
std::filesystem::path cache_directory();

/// Identifies all hosts and their first disks. It belongs to the `work` of a result that depends on them all.
std::string identity_of_hosts(const HostSet& cluster);

/// One place in the cache. A cache that cannot be read or written only costs time, so nothing here fails.
class CachedDisk {
 public:
  /// For the host with this index. `work` says what is done there to make the disk.
  CachedDisk(const HostSet& cluster, std::uint32_t index, const std::string& work);

  /// Its blocks stay in the cache's file, so all workers share them.
  std::optional<DiskImage> load() const;
  /// Also removes the disks that were used longest ago, if the cache has become too large.
  void store(const DiskImage& image, const RealInputs& inputs) const;

 private:
  /// Empty if there is no cache.
  std::filesystem::path path_;
};

}  // namespace pawl::sim::external
