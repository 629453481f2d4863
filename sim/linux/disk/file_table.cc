#include "sim/linux/disk/file_table.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <cstring>
#include <ranges>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "sim/linux/base/cannot_simulate.h"
#include "sim/linux/base/spare_descriptors.h"
#include "sim/linux/disk/temporary_directory.h"

namespace pawl::sim::external {
namespace {

using Kind = DirectoryEntry::Kind;

/// Of one file, in one sync or at a power cut.
constexpr std::uint64_t kReadBackBytesMax = std::uint64_t{4} << 30U;
/// Of one real read or write.
constexpr std::uint64_t kPieceSize = 256U << 10U;

struct stat status_of(const TrackedFile& file) {
  struct stat status{};
  require_file(fstat(file.descriptor.get(), &status) == 0, file.name);
  return status;
}

Kind kind_of_file(mode_t mode, const std::string& name) {
  if (S_ISREG(mode)) return Kind::File;
  if (S_ISDIR(mode)) return Kind::Directory;
  if (S_ISLNK(mode)) return Kind::Symlink;
  if (S_ISSOCK(mode)) return Kind::Socket;
  if (S_ISFIFO(mode)) return Kind::Pipe;
  throw CannotSimulate(fmt::format("{} in the node's working directory is a special file", name));
}

std::string link_to(const TrackedFile& file) {
  return fmt::format("/proc/self/fd/{}", file.descriptor.get());
}

void read_exactly(const TrackedFile& file, std::uint64_t offset, std::span<char> bytes) {
  for (std::size_t at = 0; at < bytes.size();) {
    const ssize_t count =
        pread(file.descriptor.get(), &bytes[at], bytes.size() - at, static_cast<off_t>(offset + at));
    require_file(count > 0, file.name);
    at += static_cast<std::size_t>(count);
  }
}

const FileContent& content_in(const DiskImage& image, FileId id) {
  static const FileContent empty;
  const auto content = image.contents.find(id);
  return content == image.contents.end() ? empty : content->second;
}

void restore_metadata(TrackedFile& file, const DiskImage& image) {
  std::uint32_t mode = file.id() == kRootDirectory ? 0700 : file.is_directory() ? 0755 : 0644;
  if (const auto metadata = image.metadata.find(file.id()); metadata != image.metadata.end()) {
    file.times = metadata->second.times;
    file.allocated = metadata->second.allocated;
    file.shown_owner = metadata->second.owner;
    file.is_unchanged_copy = metadata->second.is_unchanged_copy;
    // The simulator must be able to list and remove a directory.
    mode = metadata->second.mode | (file.is_directory() ? S_IRWXU : 0U);
  }
  if (file.entry.kind != Kind::File && !file.is_directory()) return;
  const struct stat status = status_of(file);
  const bool has_other_owner = std::pair(status.st_uid, status.st_gid) != file.owner;
  if (has_other_owner)
    require_file(fchown(file.descriptor.get(), file.owner.first, file.owner.second) == 0, file.name);
  if (has_other_owner || (status.st_mode & ALLPERMS) != mode)
    require_file(fchmod(file.descriptor.get(), mode) == 0, file.name);
}

/// Removes the real names that an image lacks. Afterwards `old` has only what can be used again.
class NamePruner {
 public:
  NamePruner(const DiskImage& image, OldFiles& old, std::filesystem::path parent)
      : image_(image), old_(old), parent_(std::move(parent)) {}

  void prune() {
    // A directory comes before what it holds.
    std::vector<std::pair<FileId, bool>> directories{{kRootDirectory, true}};
    for (std::size_t i = 0; i < directories.size() && !old_.files.empty(); ++i) {
      const auto [id, stays] = directories[i];
      fchmod(old_.files.at(id).descriptor.get(), S_IRWXU);
      for (const auto& [name, entry] : old_.tree[id])
        if (entry.kind == Kind::Directory)
          directories.emplace_back(entry.file, stays && fits(id, name, entry));
    }
    for (const auto& [id, stays] : std::views::reverse(directories))
      std::erase_if(old_.tree[id], [&](const auto& each) {
        if (stays && fits(id, each.first, each.second)) return false;
        remove(old_.files.at(id), each.first, each.second);
        return true;
      });
    std::erase_if(old_.files, [&](const auto& each) { return !each.second.has_name(); });
  }

 private:
  bool fits(FileId directory, const std::string& name, const DirectoryEntry& entry) const {
    return (entry.kind == Kind::File || entry.kind == Kind::Directory) &&
           entry_in(image_.tree, directory, name) == entry;
  }

  void remove(const TrackedFile& directory, const std::string& name, const DirectoryEntry& entry) {
    const int parent = directory.descriptor.get();
    // A file whose rename was lost has another name in the image.
    if (entry.kind == Kind::File && content_in(image_, entry.file).size() >= kPieceSize) {
      if (!aside_) aside_.emplace(parent_);
      const std::filesystem::path place = aside_->path() / std::to_string(++aside_count_);
      return require_file(renameat(parent, name.c_str(), AT_FDCWD, place.c_str()) == 0, name);
    }
    require_file(unlinkat(parent, name.c_str(), entry.kind == Kind::Directory ? AT_REMOVEDIR : 0) == 0, name);
    if (entry.kind == Kind::Directory) old_.files.erase(entry.file);
  }

  const DiskImage& image_;
  OldFiles& old_;
  std::filesystem::path parent_;
  std::optional<TemporaryDirectory> aside_;
  std::uint64_t aside_count_ = 0;
};

}  // namespace

std::uint64_t TrackedFile::size() const { return static_cast<std::uint64_t>(status_of(*this).st_size); }

bool TrackedFile::has_name() const { return status_of(*this).st_nlink > 0; }

std::uint64_t TrackedFile::allocated_bytes() const {
  std::uint64_t total = 0;
  std::uint64_t counted_end = 0;
  for (const auto& [begin, end] : allocated.ends) {
    const ByteRange blocks = blocks_around({begin, end});
    total += blocks.end - std::max(blocks.begin, counted_end);
    counted_end = blocks.end;
  }
  return total;
}

FileMetadata TrackedFile::metadata() const {
  return {(status_of(*this).st_mode & ALLPERMS) | S_IRUSR, times, allocated, shown_owner, is_unchanged_copy};
}

FileUpdate TrackedFile::read_back(WrittenRanges ranges, std::uint64_t size) const {
  for (const auto& [begin, end] : only_cached.ends) ranges.take(begin, end);
  FileUpdate update{.shortest = ranges.shortest, .size = size};
  std::uint64_t total = 0;
  for (const auto& [begin, end] : ranges.ends) {
    if (begin >= size) break;
    const std::uint64_t count = std::min(end, size) - begin;
    if ((total += count) > kReadBackBytesMax)
      throw CannotSimulate(
          fmt::format("more than {} MiB of the node's file {} are unsynced", kReadBackBytesMax >> 20U, name));
    read_exactly(*this, begin, update.ranges[begin] = std::string(count, '\0'));
  }
  return update;
}

WrittenRanges TrackedFile::blocks_unlike(const FileContent& content, const WrittenRanges& ranges) const {
  static constexpr FileContent::Block kZeros{};
  WrittenRanges unlike;
  const std::uint64_t file_end = ranges.ends.empty() ? 0 : size();
  std::string piece;
  for (const auto& [begin, range_end] : ranges.ends) {
    const std::uint64_t end = std::min(file_end, blocks_around({0, std::min(range_end, file_end)}).end);
    for (std::uint64_t at = begin; at < end; at += piece.size()) {
      const off_t data = lseek(descriptor.get(), static_cast<off_t>(at), SEEK_DATA);
      require_file(data >= 0 || errno == ENXIO, name);
      if (data < 0 || (at = blocks_around({static_cast<std::uint64_t>(data), 0}).begin) >= end) break;
      piece.resize(std::min(end - at, kPieceSize));
      read_exactly(*this, at, piece);
      for (std::size_t i = 0; i < piece.size(); i += kDiskBlockSize) {
        const FileContent::Block* const block = content.block_at(at + i);
        const std::size_t count = std::min(kDiskBlockSize, piece.size() - i);
        if (std::memcmp(&piece[i], (block != nullptr ? block : &kZeros)->data(), count) != 0)
          unlike.add(at + i, at + i + count);
      }
    }
  }
  return unlike;
}

FileDescriptor TrackedFile::open_for_writing() const {
  const mode_t mode = status_of(*this).st_mode & ALLPERMS;
  const bool is_read_only = (mode & S_IWUSR) == 0;
  if (is_read_only) fchmod(descriptor.get(), mode | S_IWUSR);
  FileDescriptor writable(open(link_to(*this).c_str(), O_WRONLY | O_CLOEXEC));
  require_file(writable.is_open(), name);
  if (is_read_only) fchmod(descriptor.get(), mode);
  return writable;
}

void TrackedFile::rewrite(const FileContent& content) {
  const std::uint64_t real_size = size();
  const std::uint64_t intact = std::min({real_size, known.size(), unknown.shortest, content.size()});
  known.resize(intact);
  WrittenRanges ranges = std::exchange(unknown, {});
  ranges.add(blocks_unlike(content, std::exchange(suspect, {})));
  ranges.take(intact, UINT64_MAX);
  ranges.add(content.differences(known));
  ranges.take(content.size(), UINT64_MAX);
  known = content;
  synced_size = content.size();
  if (ranges.ends.empty() && real_size == intact && intact == content.size()) return;
  const FileDescriptor file = open_for_writing();
  if (real_size > intact) require_file(ftruncate(file.get(), static_cast<off_t>(intact)) == 0, name);
  if (content.size() > intact)
    require_file(ftruncate(file.get(), static_cast<off_t>(content.size())) == 0, name);
  for (const auto& [begin, end] : ranges.ends) {
    for (std::uint64_t at = begin; at < end; at += kPieceSize) {
      const std::string bytes = content.read(at, std::min(end - at, kPieceSize));
      const auto offset = static_cast<off_t>(at);
      // Zeros should take no real space.
      if (bytes.find_first_not_of('\0') == std::string::npos &&
          fallocate(file.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE, offset, std::ssize(bytes)) == 0)
        continue;
      // A short write sets no error.
      errno = ENOSPC;
      require_file(pwrite(file.get(), bytes.data(), bytes.size(), offset) == std::ssize(bytes), name);
    }
  }
}

FileTable::FileTable(std::filesystem::path root, std::string working_directory)
    : root_(std::move(root)), working_directory_(std::move(working_directory)) {
  TrackedFile& top = track(nullptr, root_, kRootDirectory);
  top.name.clear();
  top.reference_count = 1;
  device_ = status_of(top).st_dev;
}

void FileTable::restore(const DiskImage& image, OldFiles old) {
  last_file_ = image.last_file;
  if (!old.files.empty()) at(kRootDirectory).owner = old.files.at(kRootDirectory).owner;
  {
    NamePruner pruner(image, old, root_.parent_path());
    pruner.prune();
    restore_names(image, old);
  }
  old = {};
  for (auto& [id, file] : files_) {
    if (file.entry.kind == Kind::File) file.rewrite(content_in(image, id));
    restore_metadata(file, image);
  }
}

void FileTable::restore_names(const DiskImage& image, OldFiles& old) {
  for (std::vector<FileId> open{kRootDirectory}; !open.empty();) {
    TrackedFile& directory = at(open.back());
    open.pop_back();
    const auto entries = image.tree.find(directory.id());
    if (entries == image.tree.end()) continue;
    for (const auto& [name, entry] : entries->second) {
      // Another run may have given the same ID to a file of another kind.
      if (const auto same = old.files.find(entry.file);
          same != old.files.end() && same->second.entry == entry)
        adopt(directory, name, std::move(old.files.extract(same).mapped()));
      if (!entry_in(old.tree, directory.id(), name)) make_real_file(directory, name, entry);
      TrackedFile& file = files_.contains(entry.file) ? at(entry.file) : track(&directory, name, entry.file);
      ++file.reference_count;
      if (!file.is_directory()) continue;
      ++directory.subdirectory_count;
      open.push_back(entry.file);
    }
  }
}

void FileTable::check_against(const DiskImage& image) const {
  for (const auto& [id, file] : files_) {
    if (file.entry.kind != Kind::File) continue;
    const FileContent& content = content_in(image, id);
    PAWL_CHECK(file.size() == content.size());
    PAWL_CHECK(file.blocks_unlike(content, {{{0, content.size()}}}).is_empty());
    for (const auto& [begin, end] : content.differences({}).ends)
      PAWL_CHECK(std::cmp_greater_equal(lseek(file.descriptor.get(), static_cast<off_t>(begin), SEEK_HOLE),
                                        std::min(end, content.size())));
  }
}

void FileTable::adopt(const TrackedFile& directory, const std::string& name, TrackedFile old) {
  ids_by_inode_[old.inode] = old.id();
  files_[old.id()] = {.entry = old.entry,
                      .descriptor = std::move(old.descriptor),
                      .inode = old.inode,
                      .owner = old.owner,
                      .parent = directory.id(),
                      .name = name,
                      .known = std::move(old.known),
                      .unknown = std::move(old.unknown),
                      .suspect = std::move(old.suspect)};
}

void FileTable::make_real_file(const TrackedFile& directory, const std::string& name,
                               const DirectoryEntry& entry) {
  const int parent = directory.descriptor.get();
  if (const auto first = files_.find(entry.file); first != files_.end())
    return require_file(
        linkat(AT_FDCWD, link_to(first->second).c_str(), parent, name.c_str(), AT_SYMLINK_FOLLOW) == 0, name);
  switch (entry.kind) {
    case Kind::Directory: return require_file(mkdirat(parent, name.c_str(), 0755) == 0, name);
    case Kind::Socket: return require_file(mknodat(parent, name.c_str(), S_IFSOCK | 0755U, 0) == 0, name);
    case Kind::Pipe: return require_file(mkfifoat(parent, name.c_str(), 0644) == 0, name);
    case Kind::Symlink: {
      const std::string target = (entry.is_link_to_disk ? root_.string() : "") + entry.link_target;
      return require_file(symlinkat(target.c_str(), parent, name.c_str()) == 0, name);
    }
    case Kind::File: return require_file(mknodat(parent, name.c_str(), S_IFREG | 0644U, 0) == 0, name);
  }
}

TrackedFile& FileTable::track(const TrackedFile* directory, const std::string& name, FileId id) {
  const int parent = directory == nullptr ? AT_FDCWD : directory->descriptor.get();
  struct stat status{};
  require_file(fstatat(parent, name.c_str(), &status, AT_SYMLINK_NOFOLLOW) == 0, name);
  DirectoryEntry entry{.kind = kind_of_file(status.st_mode, name), .file = id};
  const int access = entry.kind == Kind::File || entry.kind == Kind::Directory ? O_RDONLY : O_PATH;
  FileDescriptor descriptor(openat(parent, name.c_str(), access | O_NOFOLLOW | O_CLOEXEC));
  require_file(descriptor.is_open(), name);
  require_spare_descriptors(descriptor);
  if (entry.kind == Kind::Symlink) {
    std::array<char, PATH_MAX> target{};
    require_file(readlinkat(parent, name.c_str(), target.data(), target.size() - 1) >= 0, name);
    entry.link_target = target.data();
    entry.is_link_to_disk = entry.link_target.starts_with(root_.string());
    if (entry.is_link_to_disk) entry.link_target.erase(0, root_.string().size());
  }
  PAWL_CHECK(ids_by_inode_.emplace(status.st_ino, id).second);
  forgotten_.erase(status.st_ino);
  return files_[id] = {.entry = std::move(entry),
                       .descriptor = std::move(descriptor),
                       .inode = status.st_ino,
                       .owner = {status.st_uid, status.st_gid},
                       .parent = directory == nullptr ? 0 : directory->id(),
                       .name = name,
                       .synced_size = static_cast<std::uint64_t>(status.st_size)};
}

TrackedFile* FileTable::look_up(const TrackedFile& directory, const std::string& name, std::int64_t now) {
  struct stat status{};
  if (fstatat(directory.descriptor.get(), name.c_str(), &status, AT_SYMLINK_NOFOLLOW) != 0) {
    require_file(errno == ENOENT, name);
    return nullptr;
  }
  if (TrackedFile* const known = find(status.st_ino)) return known;
  TrackedFile& file = track(&directory, name, ++last_file_);
  file.times = {now, now, now, now};
  return &file;
}

void FileTable::forget(FileId id) {
  TrackedFile file = std::move(files_.extract(id).mapped());
  PAWL_CHECK(file.reference_count == 0);
  ids_by_inode_.erase(file.inode);
  forgotten_[file.inode] = {.entry = std::move(file.entry),
                            .inode = file.inode,
                            .shown_owner = file.shown_owner,
                            .times = file.times,
                            .allocated = std::move(file.allocated)};
}

TrackedFile* FileTable::find(std::uint64_t inode) {
  const auto id = ids_by_inode_.find(inode);
  return id == ids_by_inode_.end() ? nullptr : &at(id->second);
}

TrackedFile* FileTable::find_open(std::uint64_t inode) {
  const auto forgotten = forgotten_.find(inode);
  return forgotten == forgotten_.end() ? find(inode) : &forgotten->second;
}

const TrackedFile* FileTable::find_real(const RealFile& file) {
  if (file.device != device_) return nullptr;
  // The inode of a forgotten file may have gone to another one, on this disk or beside it.
  return file.is_deleted ? find_open(file.inode) : find(file.inode);
}

std::string FileTable::path_of(FileId directory, const std::string& name) const {
  std::string path = name.empty() ? "" : '/' + name;
  // The newest names of deleted directories could form a cycle.
  for (auto at = files_.find(directory);
       at != files_.end() && at->first != kRootDirectory && path.size() < PATH_MAX;
       at = files_.find(at->second.parent))
    path.insert(0, '/' + at->second.name);
  if (path == working_directory_) return ".";
  if (path.starts_with(working_directory_ + '/')) return path.substr(working_directory_.size() + 1);
  return path.empty() ? "/" : path;
}

}  // namespace pawl::sim::external
