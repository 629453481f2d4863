#include "real/host/disk_quota.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include "real/base/store_limits.h"

namespace pawl::real {
namespace {

std::uint64_t stored_bytes_of(const node::Group& group) {
  const node::Resources used = group.usage();
  return used.sequence_bytes + used.history_bytes + used.lock_bytes +
         group.machine().remembered_count() * node::kStoredRecordBytes;
}

}  // namespace

machine::Retention retention_for(const Folder& folder, const machine::Retention& wanted) {
  if (folder.is_in_memory()) return wanted;
  std::error_code ignored;
  return node::fit_to_volume(wanted, std::filesystem::space(folder.path(), ignored).capacity);
}

DiskQuota::DiskQuota(Host& host, const Folder& folder, const Backend& backend, const Numbers& numbers,
                     const Log& log)
    : host_(host), numbers_(numbers), log_(log) {
  if (folder.is_in_memory()) return;
  monitor_.emplace(
      folder, backend, [&host](std::function<void()> done) { host.flush_checkpoint(std::move(done)); }, log);
  for (GroupId id; id.value < host.group_count(); id = id.next()) on_checkpoint(id);
  update();
  host.add(*this);
}

void DiskQuota::on_checkpoint(GroupId group) { measure(group, true); }

void DiskQuota::measure(GroupId group, bool is_checkpoint) {
  // A joining node learns the number of groups late.
  sizes_.resize(std::max<std::size_t>(sizes_.size(), host_.group_count()));
  GroupSize& size = sizes_[group.value];
  const std::uint64_t bytes = stored_bytes_of(host_.group(group));
  if (is_checkpoint) size.checkpointed = bytes;
  live_bytes_ -= std::exchange(size.counted, std::max(bytes, size.checkpointed));
  live_bytes_ += size.counted;
}

/// Many groups take turns. One that changes is also measured at its next checkpoint.
void DiskQuota::update() {
  constexpr std::uint64_t kGroupsPerUpdate = 128;
  for (std::uint64_t left = std::min(kGroupsPerUpdate, host_.group_count()); left > 0; --left)
    measure(GroupId{next_group_++ % host_.group_count()}, false);
  monitor_->set_live_bytes(live_bytes_);
  volume_ = monitor_->usage();
}

/// In every turn, because a reload changes the quota and a bootstrap replaces the node.
void DiskQuota::before_step() {
  host_.set_volume({.directory_bytes = volume_.directory_bytes,
                    .free_bytes = volume_.free_bytes,
                    .quota_bytes = std::uint64_t{numbers_.disk_quota_mb} << 20U});
}

void DiskQuota::after_step(Instant now) {
  if (now < update_at_) return;
  update_at_ = now + milliseconds(250);
  update();
  const node::DiskQuota& quota = host_.disk_quota();
  const bool is_reached = quota.data_bytes() >= quota.quota_bytes();
  if (std::exchange(was_reached_, is_reached) == is_reached) return;
  if (!is_reached) return log_.info("disk quota has room again");
  log_.warn("disk quota reached: refusing writes that add to keys data_mb={} quota_mb={} free_mb={}",
            quota.data_bytes() >> 20U, quota.quota_bytes() >> 20U, volume_.free_bytes >> 20U);
}

void DiskQuota::add_fills(std::vector<Fill>& fills) const {
  fills.push_back({kDiskQuotaLimit, host_.disk_quota().data_bytes(), host_.disk_quota().quota_bytes()});
  fills.push_back({kVolumeLimit, volume_.directory_bytes, volume_.directory_bytes + volume_.free_bytes});
}

}  // namespace pawl::real
