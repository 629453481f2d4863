#include "real/cli/archive_uploads.h"

#include <fmt/format.h>

#include <fstream>
#include <utility>

#include "real/base/clock.h"
#include "real/cli/output.h"
#include "real/disk/durable_file.h"

namespace pawl::real::cli {
namespace {

constexpr std::chrono::seconds kUploadRetryInterval(10);
constexpr Duration kFinalUploadTime = seconds(20);

}  // namespace

ArchiveUploads::ArchiveUploads(backup::ArchiveDirectory directory, RemoteCommands remote, Duration retention)
    : directory_(std::move(directory)), remote_(std::move(remote)), retention_(retention) {
  for (const Kind kind : {Kind::Base, Kind::Segment}) {
    // Without a record, all files are uploaded again.
    std::string name;
    std::ifstream(record_path(kind)) >> name;
    if (const auto last = backup::parse_archive_name(name)) uploaded_[std::to_underlying(kind)] = last->id;
  }
  threads_[0] = std::jthread([this] { run(Kind::Base); });
  if (!remote_.upload.empty()) threads_[1] = std::jthread([this] { run(Kind::Segment); });
}

ArchiveUploads::~ArchiveUploads() {
  const std::lock_guard lock(mutex_);
  stopping_since_ = read_monotonic();
  changed_.notify_all();
}

void ArchiveUploads::notify() {
  const std::lock_guard lock(mutex_);
  ++notifications_;
  changed_.notify_all();
}

bool ArchiveUploads::has_uploaded(recovery::ArchiveFile file) const {
  const std::lock_guard lock(mutex_);
  return remote_.upload.empty() || file <= uploaded_[std::to_underlying(file.kind)];
}

std::string ArchiveUploads::record_path(Kind kind) const {
  return directory_.path() / (kind == Kind::Base ? "uploaded-base" : "uploaded-segment");
}

bool ArchiveUploads::should_stop() const {
  const std::lock_guard lock(mutex_);
  return stopping_since_ != kNever && read_monotonic() > stopping_since_ + kFinalUploadTime;
}

void ArchiveUploads::run(Kind kind) {
  std::string last_error;
  for (std::unique_lock lock(mutex_);;) {
    const std::uint64_t seen = notifications_;
    const bool is_last_round = stopping_since_ != kNever;
    lock.unlock();
    const auto files = directory_.list();
    auto done = files ? upload(kind, *files) : std::unexpected(files.error().what);
    if (done && kind == Kind::Base && !is_last_round) done = delete_expired(*files);
    if (const std::string error = done ? "" : done.error();
        std::exchange(last_error, error) != error && !done)
      write_error(fmt::format("pawl: warning: {}; it will be tried again\n", error));
    if (is_last_round) return;
    lock.lock();
    const auto has_news = [&] { return notifications_ != seen || stopping_since_ != kNever; };
    if (done && kind == Kind::Segment)
      changed_.wait(lock, has_news);
    else
      changed_.wait_for(lock, kUploadRetryInterval, has_news);
  }
}

std::expected<void, std::string> ArchiveUploads::upload(Kind kind,
                                                        const std::vector<recovery::StoredFile>& files) {
  for (const recovery::StoredFile& file : files) {
    if (file.id.kind != kind || has_uploaded(file.id)) continue;
    // A name that a power cut can take back could later be given to other content.
    if (const auto synced = sync_folder(directory_.path(), kExitDisk); !synced)
      return std::unexpected(synced.error().what);
    const std::string name = directory_.name_of(file.id);
    if (const auto ran =
            run_for_backup(remote_.upload, directory_.path_of(file.id), [this] { return should_stop(); });
        !ran)
      return std::unexpected(fmt::format("the upload command {} for {}", ran.error(), name));
    if (const auto written = write_durably(directory_.path(), record_path(kind), name + "\n"); !written)
      return std::unexpected(written.error().what);
    const std::lock_guard lock(mutex_);
    uploaded_[std::to_underlying(kind)] = file.id;
  }
  return {};
}

std::expected<void, std::string> ArchiveUploads::delete_expired(
    const std::vector<recovery::StoredFile>& files) {
  recovery::ArchiveFile newest_safe_base;
  for (const recovery::StoredFile& file : files)
    if (file.id.is_base() && has_uploaded(file.id)) newest_safe_base = file.id;
  const auto is_stopping = [this] {
    const std::lock_guard lock(mutex_);
    return stopping_since_ != kNever;
  };
  for (const recovery::ArchiveFile file : recovery::expired_files(files, retention_, newest_safe_base)) {
    const std::string path = directory_.path_of(file);
    const auto pruned = remote_.prune.empty() ? std::expected<void, std::string>()
                                              : run_for_backup(remote_.prune, path, is_stopping);
    if (is_stopping()) break;
    if (!pruned)
      return std::unexpected(
          fmt::format("the prune command {} for {}", pruned.error(), directory_.name_of(file)));
    if (std::remove(path.c_str()) != 0) return std::unexpected(cannot("delete", path).what);
  }
  return {};
}

}  // namespace pawl::real::cli
