#include "sim/linux/files/listings.h"

#include <dirent.h>
#include <fcntl.h>
#include <sys/syscall.h>

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdlib>
#include <cstring>
#include <memory>
#include <tuple>

#include "core/base/digest.h"

namespace pawl::sim::external {
namespace {

/// The real descriptor keeps the position. Every file system can seek this far.
constexpr std::uint64_t kPositionCount = std::uint64_t{1} << 30U;
/// The positions before it belong to "." and "..".
constexpr std::uint64_t kFirstNamePosition = 2;
constexpr std::uint64_t kProcRootInode = 1;

}  // namespace

void Listings::list(Thread& thread) {
  const std::string path = descriptor_path(thread, thread.int_argument(0));
  struct stat directory{};
  // The kernel refuses the calls that are invalid.
  if (stat(path.c_str(), &directory) != 0 || !S_ISDIR(directory.st_mode)) return;
  if (directory.st_nlink == 0) return thread.answer(-ENOENT);
  const std::int64_t start = tracer_.inject(thread, SYS_lseek, {thread.argument(0), 0, SEEK_CUR});
  if (start < 0) return thread.answer(start);
  if (start == 0 || directory.st_dev != device_ || directory.st_ino != inode_)
    if (const int error = read_directory(path, directory); error != 0) return thread.answer(-error);
  auto position = static_cast<std::uint64_t>(start);
  std::string records;
  auto entry = std::ranges::lower_bound(entries_, position, {}, &Entry::position);
  for (; entry != entries_.end(); ++entry) {
    const std::string record = record_of(thread, *entry);
    if (records.size() + record.size() > static_cast<std::uint32_t>(thread.argument(2))) break;
    records += record;
    position = entry->position + 1;
  }
  if (records.empty()) return thread.answer(entry == entries_.end() ? 0 : -EINVAL);
  if (!thread.write(thread.argument(1), records.data(), records.size())) return thread.answer(-EFAULT);
  const std::int64_t moved = tracer_.inject(thread, SYS_lseek, {thread.argument(0), position, SEEK_SET});
  if (moved < 0) thread.refuse("the real file system cannot seek in a directory; choose another TMPDIR");
  thread.answer(std::ssize(records));
}

/// Returns an errno, or 0.
int Listings::read_directory(const std::string& path, const struct stat& directory) {
  const std::unique_ptr<DIR, int (*)(DIR*)> stream(opendir(path.c_str()), closedir);
  if (!stream) return errno;
  device_ = directory.st_dev;
  inode_ = directory.st_ino;
  entries_.clear();
  const bool is_in_proc = status_.is_in_proc(device_);
  const bool is_simulated = is_in_proc && inode_ == kProcRootInode && paths_.is_on_host();
  if (is_simulated) add_processes();
  while (const dirent* const real = is_simulated ? nullptr : readdir(stream.get())) {
    Entry entry{position_of_name(real->d_name, is_in_proc), real->d_name, real->d_ino, real->d_type};
    // Some file systems leave the type out.
    struct stat status{};
    if (entry.type == DT_UNKNOWN &&
        fstatat(dirfd(stream.get()), real->d_name, &status, AT_SYMLINK_NOFOLLOW) == 0)
      entry.type = static_cast<unsigned char>(IFTODT(status.st_mode));
    entries_.push_back(std::move(entry));
  }
  std::ranges::sort(entries_, {}, [](const Entry& entry) { return std::tie(entry.position, entry.name); });
  for (std::size_t i = 1; i < entries_.size(); ++i)
    entries_[i].position = std::max(entries_[i].position, entries_[i - 1].position + 1);
  return 0;
}

/// The entries of a host's /proc.
void Listings::add_processes() {
  const auto add = [&](const std::string& name, unsigned char type) {
    entries_.push_back({position_of_name(name, true), name, kProcRootInode, type});
  };
  add(".", DT_DIR);
  add("..", DT_DIR);
  add("self", DT_LNK);
  for (ThreadTable* const command : paths_.commands())
    for (const Group& process : command->groups()) add(std::to_string(process.id), DT_DIR);
}

/// Linux lists the descriptors and threads in /proc by their numbers.
std::uint64_t Listings::position_of_name(const std::string& name, bool is_in_proc) const {
  if (name == "." || name == "..") return name.size() - 1;
  if (is_in_proc) return kFirstNamePosition + std::strtoull(name.c_str(), nullptr, 10) % kPositionCount;
  return kFirstNamePosition + Hasher().add(seed_).add(std::string_view(name)).finish().low % kPositionCount;
}

/// The two calls differ in whether the type comes before the name or at the end.
std::string Listings::record_of(const Thread& thread, const Entry& entry) {
  constexpr std::size_t kAlignment = alignof(dirent64);
  constexpr std::size_t kTypeOffset = offsetof(dirent64, d_type);
  const std::size_t size = (kTypeOffset + 2 + entry.name.size() + kAlignment - 1) / kAlignment * kAlignment;
  dirent64 head{};
  head.d_ino = status_.number_of({device_, entry.real_inode});
  head.d_off = static_cast<off64_t>(entry.position + 1);
  head.d_reclen = static_cast<unsigned short>(size);
  std::string record(size, '\0');
  std::memcpy(record.data(), &head, kTypeOffset);
  const bool is_old = thread.call() == SYS_getdents;
  entry.name.copy(record.data() + kTypeOffset + (is_old ? 0 : 1), entry.name.size());
  record[is_old ? size - 1 : kTypeOffset] = static_cast<char>(entry.type);
  return record;
}

}  // namespace pawl::sim::external
