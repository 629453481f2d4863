#include "core/recovery/archive.h"

#include <algorithm>

#include "core/base/tunable.h"

namespace pawl::recovery {
namespace {

/// A restore replays this much in some seconds, however small the base is.
const tunable::Limit kLogBytesPerBase({"limit.archive-bytes-per-base", 256U << 20U, 2000, 50'000});
constexpr Duration kBaseAgeMax = seconds(24L * 3600);
/// A base can be used from a moment shortly after it was written, so it is kept a little longer.
constexpr Duration kRetentionSlack = seconds(2);

}  // namespace

bool needs_base(std::span<const StoredFile> files, std::uint64_t chain, Duration retention) {
  const StoredFile* base = nullptr;
  std::uint64_t log_bytes = 0;
  std::uint64_t next_number = 0;
  for (const StoredFile& file : files) {
    if (file.id.chain != chain) continue;
    if (file.id.is_base()) {
      base = &file;
      log_bytes = 0;
      next_number = file.id.number;
    } else if (base != nullptr && file.id.number != next_number++) {
      // Somebody has deleted a segment.
      base = nullptr;
    } else if (base != nullptr && file.id.number > base->id.number) {
      log_bytes += file.bytes;
    }
  }
  if (base == nullptr) return true;
  if (log_bytes > 2 * base->bytes && kLogBytesPerBase.is_exceeded_by(log_bytes)) return true;
  return log_bytes > 0 && base->age > std::min(Duration{retention.ns / 2}, kBaseAgeMax);
}

std::vector<ArchiveFile> expired_files(std::span<const StoredFile> files, Duration retention,
                                       ArchiveFile newest_safe_base) {
  ArchiveFile oldest_needed;
  for (const StoredFile& file : files) {
    if (!file.id.is_base()) continue;
    if (file.age < retention + kRetentionSlack || file.id > newest_safe_base) break;
    oldest_needed = file.id;
  }
  std::vector<ArchiveFile> expired;
  // The bases go first, so that an interruption leaves no base without its segments.
  for (const bool is_base : {true, false})
    for (const StoredFile& file : files)
      if (file.id < oldest_needed && file.id.is_base() == is_base) expired.push_back(file.id);
  return expired;
}

}  // namespace pawl::recovery
