#include "sim/linux/files/disk_calls.h"

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>

#include <algorithm>
#include <filesystem>

#include "core/base/digest.h"
#include "sim/linux/call_table.h"
#include "sim/linux/files/container_paths.h"

namespace pawl::sim::external {

std::optional<SiteCall> DiskCalls::call_of(Thread& thread) {
  std::optional<SiteCall> call = classify(thread);
  if (!call) return std::nullopt;
  call->program = thread.group->program;
  call->call = known_call_name(thread.call());
  std::vector<CallStacks::Frame> callers = stacks_.callers_of(thread);
  Hasher hash;
  for (const CallStacks::Frame& frame : callers) hash.add(frame.address);
  call->stack_hash = hash.finish().low;
  call->functions = [callers = std::move(callers)] {
    std::vector<std::string> names;
    for (const CallStacks::Frame& frame : callers)
      if (std::string name = CallStacks::function_of(frame); !name.empty()) names.push_back(std::move(name));
    return names;
  };
  return call;
}

std::optional<SiteCall> DiskCalls::classify(Thread& thread) {
  switch (thread.call()) {
    case SYS_write:
    case SYS_writev:
    case SYS_pwrite64:
    case SYS_pwritev:
    case SYS_fallocate:
    case SYS_sendfile: return on_descriptor(thread, 0, true);
    case SYS_splice:
    case SYS_copy_file_range: return on_descriptor(thread, 2, true);
    case SYS_ftruncate:
    case SYS_fsync:
    case SYS_fdatasync: return on_descriptor(thread, 0, false);
    case SYS_sync:
    case SYS_syncfs: return SiteCall{};
    case SYS_io_submit: return SiteCall{.writes_data = true};
    case SYS_msync: return on_mapping(thread);
    case SYS_creat: return on_open(thread, O_CREAT | O_TRUNC);
    case SYS_open: return on_open(thread, thread.int_argument(1));
    case SYS_openat: return on_open(thread, thread.int_argument(2));
    case SYS_truncate:
    case SYS_unlink:
    case SYS_unlinkat:
    case SYS_rmdir:
      if (const auto file = named_file(thread, 0); file && file->exists) return SiteCall{.path = file->path};
      return std::nullopt;
    case SYS_mkdir:
    case SYS_mkdirat:
    case SYS_mknod:
    case SYS_mknodat:
    case SYS_symlink:
    case SYS_symlinkat:
    case SYS_link:
    case SYS_linkat: {
      const auto file = named_file(thread, thread.call() == SYS_link || thread.call() == SYS_linkat ? 1 : 0);
      if (!file || file->exists) return std::nullopt;
      return SiteCall{.path = file->path, .adds_name = true};
    }
    case SYS_rename:
    case SYS_renameat:
    case SYS_renameat2: {
      const auto from = named_file(thread, 0);
      const auto to = named_file(thread, 1);
      if (!from || !to || !from->exists) return std::nullopt;
      return SiteCall{.path = from->path + " to " + to->path};
    }
    default: return std::nullopt;
  }
}

std::optional<SiteCall> DiskCalls::on_descriptor(Thread& thread, int argument, bool writes_data) {
  const int descriptor = thread.int_argument(argument);
  if (descriptors_.find(thread, descriptor).kind != OpenFile::Kind::Data) return std::nullopt;
  std::error_code error;
  return SiteCall{
      .path = shown_path(std::filesystem::read_symlink(descriptor_path(thread, descriptor), error)),
      .writes_data = writes_data};
}

std::optional<SiteCall> DiskCalls::on_open(const Thread& thread, int flags) const {
  if ((flags & (O_CREAT | O_TRUNC)) == 0) return std::nullopt;
  const auto file = named_file(thread, 0);
  if (!file || (flags & (file->exists ? O_TRUNC : O_CREAT)) == 0) return std::nullopt;
  return SiteCall{.path = file->path, .adds_name = !file->exists};
}

std::optional<SiteCall> DiskCalls::on_mapping(const Thread& thread) const {
  if ((thread.int_argument(2) & MS_SYNC) == 0) return std::nullopt;
  for (const MemoryRegion& region : memory_map_of(thread.tid))
    if (region.begin <= thread.argument(0) && thread.argument(0) < region.end &&
        descriptors_.is_data(region.path))
      return SiteCall{.path = shown_path(region.path)};
  return std::nullopt;
}

std::optional<DiskCalls::NamedFile> DiskCalls::named_file(const Thread& thread,
                                                          std::size_t path_index) const {
  namespace fs = std::filesystem;
  const std::optional<CallPath> path = Paths::path_of(thread, path_index);
  if (!path) return std::nullopt;
  std::error_code error;
  fs::path real = paths_.resolve(thread, *path);
  if (real.is_relative()) real = fs::read_symlink(directory_path(thread, path->directory), error) / real;
  std::string normal = real.lexically_normal();
  if (normal.ends_with('/')) normal.pop_back();
  if (!descriptors_.is_data(normal) || std::ranges::count(report_paths_, paths_.visible_path(normal)) > 0)
    return std::nullopt;
  return NamedFile{
      shown_path(normal),
      fs::exists(fs::symlink_status(
          paths_.container() != nullptr ? readable_path(paths_.container(), normal) : real.string(), error))};
}

std::string DiskCalls::shown_path(const std::string& real) const {
  const std::string visible = paths_.visible_path(real);
  if (paths_.container() != nullptr) return visible;
  if (visible == home_) return ".";
  return visible.starts_with(home_ + '/') ? visible.substr(home_.size() + 1) : visible;
}

}  // namespace pawl::sim::external
