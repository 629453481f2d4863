#include "real/backup/file.h"

#include <fmt/chrono.h>
#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <filesystem>
#include <utility>

#include "core/base/feature_level.h"
#include "core/base/groups.h"
#include "core/base/limits.h"
#include "real/disk/durable_file.h"

namespace pawl::real::backup {
namespace {

constexpr std::string_view kSignature = "pawl-backup ";
constexpr std::string_view kFirstLine = "pawl-backup 1\n";
/// One large sync at the end would stall a node that shares the disk.
constexpr std::uint64_t kSyncBytes = 1U << 20U;

bool may_replace(const std::string& path) {
  std::error_code ignored;
  const auto status = std::filesystem::symlink_status(path, ignored);
  if (!exists(status)) return true;
  if (!is_regular_file(status)) return false;
  const File file(std::fopen(path.c_str(), "rbe"));
  return file && kSignature.starts_with(read_bytes(file, kSignature.size()));
}

/// Null for a terminal, which is no source or destination of a backup.
File open_standard_stream(int descriptor, const char* mode) {
  return File(::isatty(descriptor) != 0 ? nullptr : ::fdopen(::dup(descriptor), mode));
}

std::expected<File, Failure> open_backup(const std::string& path, bool is_standard_input) {
  File file =
      is_standard_input ? open_standard_stream(STDIN_FILENO, "rb") : File(std::fopen(path.c_str(), "rbe"));
  if (is_standard_input && !file)
    return std::unexpected(Failure{kExitUsage, "standard input must be a pipe or a file"});
  const std::string line = file ? read_bytes(file, kFirstLine.size()) : "";
  if (!file || std::ferror(file.get()) != 0) return std::unexpected(cannot("read", path, kExitData));
  if (kFirstLine.starts_with(line)) return file;
  return std::unexpected(Failure{
      kExitData,
      path + (line.starts_with(kSignature)
                  ? " has an unknown backup format: a newer version wrote it, or it was copied as text"
                  : " is not a file from `pawl backup`; if it is compressed or encrypted, unpack it first")});
}

}  // namespace

Checked Contents::add(const v1::BackupPart& part, std::uint64_t bytes) {
  frame_bytes_ += kFrameHeadBytes + bytes;
  if (stages_.empty()) {
    header_ = part.header();
    const bool is_name = header_.cluster_name().find_first_not_of("0123456789abcdef") == std::string::npos;
    if (header_.groups() == 0 || header_.groups() > kGroupsMax || header_.feature_level() == kNoLevel ||
        !is_name)
      return std::unexpected("invalid header");
    stages_.resize(header_.groups());
    last_indexes_.resize(header_.groups());
    return {};
  }
  if (part.has_header() || part.group() >= stages_.size())
    return std::unexpected("a part belongs to no group");
  Stage& stage = stages_[part.group()];
  if (stage == Stage::Complete || part.has_checkpoint() != (stage == Stage::Absent) ||
      (stage == Stage::Entries && !part.rows().empty()))
    return std::unexpected("parts are out of order");
  last_indexes_[part.group()] += part.checkpoint().index() + static_cast<std::uint64_t>(part.entries_size());
  stage = std::max(stage, part.entries().empty() ? Stage::Rows : Stage::Entries);
  if (part.state_hash().empty()) return {};
  stage = Stage::Complete;
  ++complete_groups_;
  return {};
}

std::uint64_t Contents::bytes() const { return kFirstLine.size() + frame_bytes_; }

std::string time_of(const v1::BackupHeader& header) {
  constexpr std::int64_t kEndOfYear9999 = 253'402'300'799;
  return fmt::format("{:%FT%TZ}", fmt::gmtime(std::clamp<std::int64_t>(header.time(), 0, kEndOfYear9999)));
}

FileWriter::~FileWriter() {
  if (!temporary_.empty()) ::unlink(temporary_.c_str());
}

std::expected<void, Failure> FileWriter::open() {
  unwritten_ = kFirstLine;
  if (path_ == kStandardStream) {
    file_ = open_standard_stream(STDOUT_FILENO, "wb");
    if (file_) return {};
    return std::unexpected(Failure{kExitUsage, "standard output must be a pipe or a file"});
  }
  if (!may_replace(path_))
    return std::unexpected(
        Failure{kExitCannotCreate, path_ + " exists and is not a backup file; choose another name"});
  std::string name = path_ + ".partial-XXXXXX";
  const int descriptor = ::mkstemp(name.data());
  if (descriptor < 0) return std::unexpected(cannot("create", path_));
  temporary_ = name;
  file_.reset(::fdopen(descriptor, "wb"));
  if (file_) return {};
  ::close(descriptor);
  return std::unexpected(cannot("create", path_));
}

std::expected<void, Failure> FileWriter::append(const v1::BackupPart& part) {
  const std::string bytes = part.SerializeAsString();
  const Checked added = bytes.size() > kFrameBytesMax ? std::unexpected("a part is too large")
                                                      : contents_.add(part, bytes.size());
  if (!added)
    return std::unexpected(Failure{kExitUnavailable, "a node sent an invalid backup: " + added.error()});
  append_frame(unwritten_, bytes, checksum_);
  if (part.has_header()) return {};
  return write(std::exchange(unwritten_, {}));
}

std::expected<void, Failure> FileWriter::write(std::string_view bytes) {
  if (std::fwrite(bytes.data(), 1, bytes.size(), file_.get()) != bytes.size())
    return std::unexpected(cannot("write", path_, kExitDisk));
  unsynced_bytes_ += bytes.size();
  if (unsynced_bytes_ < kSyncBytes) return {};
  return sync();
}

std::expected<void, Failure> FileWriter::sync() {
  unsynced_bytes_ = 0;
  // A pipe or a socket cannot be synced.
  if (std::fflush(file_.get()) == 0 &&
      (::fdatasync(::fileno(file_.get())) == 0 || (path_ == kStandardStream && errno == EINVAL)))
    return {};
  return std::unexpected(cannot("write", path_, kExitDisk));
}

std::expected<void, Failure> FileWriter::commit() {
  if (!contents_.is_complete())
    return std::unexpected(Failure{kExitUnavailable, "a node sent an incomplete backup"});
  if (auto synced = sync(); !synced || path_ == kStandardStream) return synced;
  if (std::rename(temporary_.c_str(), path_.c_str()) != 0) return std::unexpected(cannot("create", path_));
  temporary_.clear();
  return sync_folder(std::filesystem::path(path_).replace_filename("."), kExitDisk);
}

std::expected<Contents, Failure> read_backup(const std::string& source, const VisitPart& visit) {
  const std::string path = source == kStandardStream ? "standard input" : source;
  const auto file = open_backup(path, source == kStandardStream);
  if (!file) return std::unexpected(file.error());
  Contents contents;
  std::uint64_t offset = 0;
  const auto damaged = [&](std::string_view what) {
    if (std::ferror(file->get()) != 0) return std::unexpected(cannot("read", path, kExitDisk));
    return std::unexpected(Failure{
        kExitDisk, fmt::format("{} is damaged after byte {}: {}; use another copy", path, offset, what)});
  };
  for (std::uint32_t checksum = 0; !contents.is_complete(); offset = contents.bytes()) {
    const auto bytes = read_frame(*file, checksum);
    if (!bytes) return damaged(bytes.error());
    v1::BackupPart part;
    if (!part.ParseFromString(*bytes)) return damaged("a part cannot be decoded");
    if (part.header().feature_level() > kSupportedLevel)
      return std::unexpected(
          Failure{kExitData, fmt::format("{} has feature level {}; use a newer version of pawl", path,
                                         part.header().feature_level())});
    Checked checked = contents.add(part, bytes->size());
    if (checked) checked = visit(part, contents);
    if (!checked) return damaged(checked.error());
  }
  if (!read_bytes(*file, 1).empty()) return damaged("data follows the end of the backup");
  return contents;
}

}  // namespace pawl::real::backup
