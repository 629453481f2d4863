#include "real/backup/last_backup.h"

#include <algorithm>
#include <charconv>
#include <string>

#include "real/base/clock.h"

namespace pawl::real::backup {
namespace {

constexpr const char* kLastBackupFile = "backed-up";

}  // namespace

LastBackup::LastBackup(const Folder& folder, const Log& log) : folder_(folder), log_(log) {
  if (folder.is_in_memory()) return;
  const std::string text = read_file(folder.path_of(kLastBackupFile)).value_or(std::nullopt).value_or("");
  std::int64_t stored = 0;
  std::from_chars(text.data(), text.data() + text.size(), stored);
  time_ = std::max<std::int64_t>(stored, 0);
}

void LastBackup::record_now() {
  time_ = read_wall().ns / seconds(1).ns;
  const std::scoped_lock lock(mutex_);
  if (is_writing_.exchange(true)) return;
  writer_ = std::jthread([this] {
    if (const auto written = folder_.write(kLastBackupFile, std::to_string(time_) + "\n"); !written)
      log_.warn("cannot record the time of the backup error={}", written.error().what);
    is_writing_ = false;
  });
}

}  // namespace pawl::real::backup
