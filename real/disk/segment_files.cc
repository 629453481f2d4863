#include "real/disk/segment_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <functional>
#include <new>
#include <optional>
#include <utility>

#include "core/journal/batch.h"
#include "real/disk/durable_file.h"

namespace pawl::real {
namespace {

constexpr std::string_view kEnding = ".segment";
constexpr std::string_view kUnfinished = ".new";

Failure failed(std::string_view verb, const std::string& path) {
  const bool lacks_room = errno == ENOSPC || errno == EDQUOT;
  const char* advice = lacks_room ? "; free disk space and restart; no acknowledged write was lost" : "";
  return {kExitDisk, fmt::format("cannot {} {}: {}{}", verb, path, std::strerror(errno), advice), lacks_room};
}

/// Writes to such a file still succeed, and are lost when it is closed.
bool is_deleted(int descriptor) {
  struct statx about{};
  return ::statx(descriptor, "", AT_EMPTY_PATH | AT_STATX_DONT_SYNC, STATX_NLINK, &about) == 0 &&
         (about.stx_mask & STATX_NLINK) != 0 && about.stx_nlink == 0;
}

}  // namespace

SegmentFiles::File::File(File&& other) noexcept : descriptor_(std::exchange(other.descriptor_, -1)) {}

SegmentFiles::File::~File() {
  if (descriptor_ >= 0) ::close(descriptor_);
}

void SegmentFiles::FreeMemory::operator()(char* memory) const { std::free(memory); }

SegmentFiles::SegmentFiles(std::string path, std::uint64_t segment_bytes)
    : path_(std::move(path)), segment_bytes_(segment_bytes) {}

SegmentFiles::Buffer SegmentFiles::segment_buffer() const {
  Buffer buffer(static_cast<char*>(std::aligned_alloc(journal::kBlockBytes, segment_bytes_)));
  if (!buffer) throw std::bad_alloc();
  return buffer;
}

std::expected<SegmentFiles, Failure> SegmentFiles::open(const std::string& path, std::uint64_t segment_bytes,
                                                        Access access) {
  const bool is_own = access == Access::Own;
  SegmentFiles files(path, segment_bytes);
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(path, error)) {
    const std::string name = entry.path().filename();
    if (name.ends_with(kUnfinished)) {
      if (is_own) std::filesystem::remove(entry.path(), error);
      continue;
    }
    const auto id = id_of(name);
    if (!id) continue;
    auto file = files.open_file(entry.path(), is_own ? O_RDWR : O_RDONLY);
    if (!file) return std::unexpected(file.error());
    // The last process may have ended in a write whose bytes can be read and are not durable: what is read
    // now will be acknowledged.
    if (is_own && ::fdatasync(file->get()) != 0) return std::unexpected(failed("sync", entry.path()));
    // Where reads go through the cache: a write that failed may have left pages there that count as clean.
    if (is_own) ::posix_fadvise(file->get(), 0, 0, POSIX_FADV_DONTNEED);
    files.files_.emplace(*id, *std::move(file));
  }
  if (error) {
    return std::unexpected(Failure{kExitDisk, fmt::format("cannot read {}: {}", path, error.message())});
  }
  if (!is_own) return files;
  // The same holds for the name of a segment.
  if (auto synced = sync_folder(path, kExitDisk); !synced) return std::unexpected(synced.error());
  return files;
}

std::optional<journal::SegmentId> SegmentFiles::id_of(std::string_view name) {
  if (!name.ends_with(kEnding)) return std::nullopt;
  name.remove_suffix(kEnding.size());
  std::uint64_t number = 0;
  const auto [end, error] = std::from_chars(name.data(), name.data() + name.size(), number);
  if (error != std::errc{} || end != name.data() + name.size() || number == 0) return std::nullopt;
  return journal::SegmentId{number};
}

std::string SegmentFiles::path_of(journal::SegmentId id) const {
  return fmt::format("{}/{:06}{}", path_, id.value, kEnding);
}

std::expected<SegmentFiles::File, Failure> SegmentFiles::open_file(const std::string& path, int flags) const {
  flags |= O_DSYNC | O_CLOEXEC;
  int file = ::open(path.c_str(), flags | O_DIRECT, 0600);
  // A file system in memory may have no way around its cache.
  if (file < 0 && errno == EINVAL) file = ::open(path.c_str(), flags, 0600);
  if (file < 0) return std::unexpected(failed("open", path));
  return File(file);
}

std::vector<journal::SegmentId> SegmentFiles::ids() const {
  std::vector<journal::SegmentId> ids;
  for (const auto& [id, file] : files_) ids.push_back(id);
  return ids;
}

std::expected<std::string_view, std::string> SegmentFiles::read(journal::SegmentId id, std::uint64_t offset,
                                                                std::uint64_t bytes) {
  if (!buffer_) buffer_ = segment_buffer();
  std::uint64_t done = 0;
  while (done < bytes) {
    const ssize_t count =
        ::pread(files_.at(id).get(), buffer_.get() + done, bytes - done, static_cast<off_t>(offset + done));
    if (count < 0 && errno == EINTR) continue;
    if (count < 0)
      return std::unexpected(fmt::format("cannot read {}: {}", path_of(id), std::strerror(errno)));
    if (count == 0) return std::unexpected(fmt::format("{} is too short", path_of(id)));
    done += static_cast<std::uint64_t>(count);
  }
  return std::string_view(buffer_.get(), bytes);
}

journal::SegmentFiles SegmentFiles::for_reading() {
  return {.ids = ids(), .segment_bytes = segment_bytes_, .read = std::bind_front(&SegmentFiles::read, this)};
}

bool SegmentFiles::sync(journal::SegmentId id) const { return ::fdatasync(files_.at(id).get()) == 0; }

std::expected<void, Failure> SegmentFiles::write(journal::SegmentId id, std::uint64_t offset,
                                                 std::string_view bytes) {
  buffer_.reset();
  const ssize_t count = ::pwrite(files_.at(id).get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
  if (count >= 0 && is_deleted(files_.at(id).get()))
    return std::unexpected(Failure{
        kExitDisk,
        fmt::format("{} was deleted while the node was running; treat its disk as lost", path_of(id))});
  if (count == static_cast<ssize_t>(bytes.size())) return {};
  // The rest of a short write has no room.
  if (count >= 0) errno = ENOSPC;
  return std::unexpected(failed("write", path_of(id)));
}

std::expected<void, Failure> SegmentFiles::make(journal::SegmentId id) {
  const std::string path = path_of(id);
  const std::string unfinished = path + std::string(kUnfinished);
  auto file = open_file(unfinished, O_RDWR | O_CREAT | O_TRUNC);
  if (!file) return std::unexpected(file.error());
  auto written = write_blank(*file, unfinished, {.segment = id, .offset = 0, .bytes = segment_bytes_});
  if (written && ::fsync(file->get()) != 0) written = std::unexpected(failed("sync", unfinished));
  if (written && ::rename(unfinished.c_str(), path.c_str()) != 0) {
    written = std::unexpected(failed("rename", unfinished));
  }
  if (written) written = sync_folder(path_, kExitDisk);
  if (!written) {
    ::unlink(unfinished.c_str());
    return written;
  }
  files_.emplace(id, *std::move(file));
  return {};
}

std::expected<void, Failure> SegmentFiles::blank(const journal::TornArea& area) {
  return write_blank(files_.at(area.segment), path_of(area.segment), area);
}

std::expected<void, Failure> SegmentFiles::write_blank(const File& file, const std::string& path,
                                                       const journal::TornArea& area) {
  const Buffer buffer = segment_buffer();
  journal::fill_blank({buffer.get(), area.bytes}, {area.segment, area.offset / journal::kSectorBytes});
  const ssize_t count = ::pwrite(file.get(), buffer.get(), area.bytes, static_cast<off_t>(area.offset));
  if (count == static_cast<ssize_t>(area.bytes)) return {};
  if (count >= 0) errno = ENOSPC;
  return std::unexpected(failed("write", path));
}

void SegmentFiles::remove(journal::SegmentId id) {
  files_.erase(id);
  ::unlink(path_of(id).c_str());
}

}  // namespace pawl::real
