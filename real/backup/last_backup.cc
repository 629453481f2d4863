#include "real/backup/last_backup.h"

#include <algorithm>
#include <sstream>
#include <string>

#include "core/recovery/kept_log.h"
#include "real/base/clock.h"

namespace pawl::real::backup {
namespace {

constexpr const char* kLastBackupFile = "backed-up";
/// An archiver reports every second, which is too often to write.
constexpr std::int64_t kArchiveWriteSeconds = 60;

std::int64_t wall_second() { return read_wall().ns / seconds(1).ns; }

}  // namespace

LastBackup::LastBackup(const Folder& folder, const Log& log) : folder_(folder), log_(log) {
  if (folder.is_in_memory()) return;
  std::istringstream text(read_file(folder.path_of(kLastBackupFile)).value_or(std::nullopt).value_or(""));
  for (std::atomic<std::int64_t>* field : {&time_, &followed_at_, &lagging_since_})
    if (std::int64_t stored = 0; text >> stored) *field = std::max<std::int64_t>(stored, 0);
}

bool LastBackup::is_followed() const {
  return followed_at_ != 0 && wall_second() - followed_at_ < recovery::kArchiverAbsenceMax.ns / seconds(1).ns;
}

std::int64_t LastBackup::archive_lag() const {
  return is_followed() ? std::max<std::int64_t>(wall_second() - lagging_since_, 0) : 0;
}

void LastBackup::record_now() {
  time_ = wall_second();
  write();
}

void LastBackup::record_archive(std::uint64_t complete_us) {
  const std::int64_t now = wall_second();
  const bool is_new = !is_followed();
  const auto complete = static_cast<std::int64_t>(complete_us / 1'000'000);
  lagging_since_ = std::min(now, is_new && complete == 0 ? now : std::max(lagging_since_.load(), complete));
  time_ = std::min(now, std::max(time_.load(), complete));
  followed_at_ = now;
  if (is_new || std::abs(now - written_at_) >= kArchiveWriteSeconds) write();
}

void LastBackup::write() {
  written_at_ = wall_second();
  const std::scoped_lock lock(mutex_);
  if (is_writing_.exchange(true)) return;
  writer_ = std::jthread([this] {
    std::string text = std::to_string(time_) + "\n";
    if (is_followed()) text += fmt::format("{} {}\n", followed_at_.load(), lagging_since_.load());
    if (const auto written = folder_.write(kLastBackupFile, text); !written)
      log_.warn("cannot record the time of the backup error={}", written.error().what);
    is_writing_ = false;
  });
}

}  // namespace pawl::real::backup
