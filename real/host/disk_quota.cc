#include "real/host/disk_quota.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <variant>

#include "core/machine/commit/footprint.h"
#include "core/machine/store/ephemeral.h"
#include "real/base/store_limits.h"

namespace pawl::real {
namespace {

/// For the journal, and for the space below which a node takes no writes at all (node::DiskLimits).
constexpr std::uint64_t kFixedOverheadBytes = 192U << 20U;
/// History and obsolete versions can take as much as the data twice over, and a compaction writes a copy.
constexpr std::uint64_t kSpaceAmplification = 4;
/// Beside the reserve. With less free space than this the data must not grow, whatever the quota.
constexpr std::uint64_t kGrowthFreeBytesMin = 64U << 20U;
/// More than a node writes between two updates.
constexpr std::uint64_t kFarFromQuotaBytes = std::uint64_t{1} << 30U;
/// Of an idempotency record or a lock on disk.
constexpr std::uint64_t kRecordBytesEstimate = 128;

std::uint64_t saturating_minus(std::uint64_t a, std::uint64_t b) { return a - std::min(a, b); }

std::uint64_t automatic_quota(std::uint64_t capacity) {
  return saturating_minus(capacity, kFixedOverheadBytes) / kSpaceAmplification;
}

std::uint64_t stored_bytes_of(const node::Group& group) {
  const node::Resources used = group.usage();
  return used.sequence_bytes + used.history_bytes + used.lock_bytes +
         group.machine().remembered_count() * kRecordBytesEstimate;
}

}  // namespace

std::uint64_t history_bytes_for(const Folder& folder, const Numbers& numbers) {
  constexpr std::uint64_t kHistoryBytesMin = 16U << 20U;
  const std::uint64_t wanted = std::uint64_t{numbers.history_mb} << 20U;
  if (folder.is_in_memory() || numbers.history_mb > Numbers().history_mb) return wanted;
  std::error_code ignored;
  const std::uint64_t quota = automatic_quota(std::filesystem::space(folder.path(), ignored).capacity);
  return std::min(wanted, std::max(kHistoryBytesMin, quota / 4));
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

void DiskQuota::on_checkpoint(GroupId group) {
  checkpointed_bytes_.resize(host_.group_count());
  checkpointed_bytes_[group.value] = stored_bytes_of(host_.group(group));
}

void DiskQuota::update() {
  // A joining node learns the number of groups late.
  checkpointed_bytes_.resize(host_.group_count());
  data_bytes_ = pending_bytes_ = 0;
  std::uint64_t live_bytes = 0;
  for (GroupId id; id.value < host_.group_count(); id = id.next()) {
    const node::Group& group = host_.group(id);
    data_bytes_ += group.machine().sequence_bytes();
    pending_bytes_ += group.usage().waiting_bytes;
    live_bytes += std::max(stored_bytes_of(group), checkpointed_bytes_[id.value]);
  }
  monitor_->set_live_bytes(live_bytes);
  volume_ = monitor_->usage();
  const std::uint64_t wanted = numbers_.disk_quota_mb != 0
                                   ? std::uint64_t{numbers_.disk_quota_mb} << 20U
                                   : automatic_quota(volume_.directory_bytes + volume_.free_bytes);
  quota_bytes_ = std::min(wanted, data_bytes_ + saturating_minus(volume_.free_bytes, kGrowthFreeBytesMin));
}

void DiskQuota::after_step(Instant now) {
  if (now < update_at_) return;
  update_at_ = now + milliseconds(250);
  update();
  const bool is_reached = data_bytes_ >= quota_bytes_;
  if (std::exchange(was_reached_, is_reached) == is_reached) return;
  if (!is_reached) return log_.info("disk quota has room again");
  log_.warn("disk quota reached: refusing writes that add to keys data_mb={} quota_mb={} free_mb={}",
            data_bytes_ >> 20U, quota_bytes_ >> 20U, volume_.free_bytes >> 20U);
}

void DiskQuota::add_fills(std::vector<Fill>& fills) const {
  fills.push_back({kDiskQuotaLimit, data_bytes_, quota_bytes_});
  fills.push_back({kVolumeLimit, volume_.directory_bytes, volume_.directory_bytes + volume_.free_bytes});
}

bool DiskQuota::may_refuse() const { return data_bytes_ + kFarFromQuotaBytes > quota_bytes_; }

std::optional<Error> DiskQuota::check(const machine::Request& request) {
  const bool may_write_keys = std::holds_alternative<machine::StoreOperation>(request.operation) ||
                              std::holds_alternative<machine::Transaction>(request.operation);
  // An invalid request gets its own error from the node.
  if (!may_write_keys || store::is_ephemeral(request) || !machine::validate(request)) return std::nullopt;
  const GroupId group = commit::group_of(request, host_.group_count()).value_or(kFirstGroup);
  // Only what adds nothing, or has already been answered, fits an empty quota.
  if (host_.group(group).machine().has_room_for_keys(request, {.sequence_bytes = 0})) return std::nullopt;
  if (!std::exchange(is_current_, true)) update();
  if (data_bytes_ >= quota_bytes_)
    return Error{ErrorCode::QuotaExceeded, fmt::format("nothing was changed: {}", kDiskQuotaReached)};
  // Pending writes may be overwrites, so they delay a request instead of failing it.
  if (pending_bytes_ >= quota_bytes_ - data_bytes_ + kGrowthFreeBytesMin / 4)
    return Error{ErrorCode::Overloaded,
                 "nothing was changed: pending writes may reach the disk quota; retry later"};
  pending_bytes_ += machine::size_bytes(request);
  return std::nullopt;
}

}  // namespace pawl::real
