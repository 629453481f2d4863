#include "real/backup/segment_file.h"

#include <fcntl.h>
#include <unistd.h>

#include <cstring>
#include <filesystem>

#include "real/disk/durable_file.h"

namespace pawl::real::backup {
namespace {

constexpr std::string_view kSegmentSignature = "pawl-archive ";
constexpr std::string_view kSegmentFirstLine = "pawl-archive 1\n";

}  // namespace

recovery::Result<> read_segment(const File& file, bool is_open, const VisitBlock& visit) {
  const auto end_with = [&](const std::string& problem, bool may_be_unsynced) -> recovery::Result<> {
    if (std::ferror(file.get()) != 0) return std::unexpected(std::strerror(errno));
    if (is_open && may_be_unsynced) return {};
    return std::unexpected(problem);
  };
  if (const std::string line = read_bytes(file, kSegmentFirstLine.size()); line != kSegmentFirstLine) {
    const bool is_newer = line.starts_with(kSegmentSignature) && line.ends_with('\n');
    return end_with(
        is_newer ? "it has an unknown format, so a newer version wrote it" : "it is not a segment",
        !is_newer);
  }
  recovery::ArchiveBlock block;
  for (std::uint32_t checksum = 0; !block.ends_segment();) {
    const auto bytes = read_frame(file, checksum);
    // Each block is synced before the next is written, so only the last one can be torn.
    if (!bytes)
      return end_with(bytes.error(), bytes.error() != kChecksumMismatch || read_bytes(file, 1).empty());
    if (!block.ParseFromString(*bytes)) return std::unexpected("a block cannot be decoded");
    if (const auto visited = visit(block); !visited) return visited;
  }
  if (!read_bytes(file, 1).empty()) return std::unexpected("data follows its end");
  return {};
}

std::expected<void, Failure> SegmentWriter::append(const recovery::ArchiveBlock& block) {
  std::string bytes;
  const bool is_new = !file_;
  if (is_new) {
    const int descriptor = ::open(open_path_.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (descriptor >= 0) file_.reset(::fdopen(descriptor, "wb"));
    if (!file_) return std::unexpected(cannot("create", open_path_));
    bytes = kSegmentFirstLine;
  }
  append_frame(bytes, block.SerializeAsString(), checksum_);
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size() ||
      std::fflush(file_.get()) != 0 || ::fdatasync(::fileno(file_.get())) != 0)
    return std::unexpected(cannot("write", open_path_, kExitDisk));
  if (block.ends_segment() && std::rename(open_path_.c_str(), path_.c_str()) != 0)
    return std::unexpected(cannot("create", path_));
  if (!is_new && !block.ends_segment()) return {};
  return sync_folder(std::filesystem::path(path_).parent_path(), kExitDisk);
}

/// The blocks are copied, because after a failed sync they can be in the page cache without being on the
/// disk.
std::expected<void, Failure> end_open_segment(const std::string& path) {
  const std::string open_path = path + std::string(kOpenSuffix);
  if (std::error_code ignored; !std::filesystem::exists(path, ignored)) {
    const File file(std::fopen(open_path.c_str(), "rbe"));
    if (!file) return std::unexpected(cannot("read", open_path, kExitDisk));
    SegmentWriter copy(path, ".partial-copy");
    std::expected<void, Failure> written;
    std::optional<recovery::ArchiveBlock> end;
    // The nodes are asked again for whatever follows damage.
    std::ignore = read_segment(file, true, [&](const recovery::ArchiveBlock& block) -> recovery::Result<> {
      written = copy.append(block);
      if (!written) return std::unexpected(written.error().what);
      end.emplace().set_ends_segment(true);
      if (block.has_moment()) *end->mutable_moment() = block.moment();
      if (block.ends_segment()) end.reset();
      return {};
    });
    if (std::ferror(file.get()) != 0) return std::unexpected(cannot("read", open_path, kExitDisk));
    if (written && end) written = copy.append(*end);
    if (!written) return written;
  }
  if (::unlink(open_path.c_str()) != 0) return std::unexpected(cannot("delete", open_path, kExitDisk));
  return {};
}

}  // namespace pawl::real::backup
