#include "sim/linux/descriptors/descriptors.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <linux/close_range.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdlib>
#include <cstring>
#include <filesystem>
#include <utility>

#include "sim/linux/descriptors/held_files.h"
#include "sim/linux/net/host_network.h"

namespace pawl::sim::external {
namespace {

/// A number of /proc/TID/fdinfo; 0 if the descriptor is not open.
std::uint64_t descriptor_field(const Tracee& thread, int descriptor, const char* name, int base) {
  const FileDescriptor file(
      open(fmt::format("/proc/{}/fdinfo/{}", thread.tid, descriptor).c_str(), O_RDONLY | O_CLOEXEC));
  std::array<char, 96> text{};
  if (read(file.get(), text.data(), text.size() - 1) <= 0) return 0;
  const char* field = std::strstr(text.data(), name);
  return field == nullptr ? 0 : std::strtoull(field + std::strlen(name), nullptr, base);
}

}  // namespace

std::string descriptor_path(const Tracee& thread, int descriptor) {
  return fmt::format("/proc/{}/fd/{}", thread.tid, descriptor);
}

std::string directory_path(const Tracee& thread, int directory) {
  return directory == AT_FDCWD ? fmt::format("/proc/{}/cwd", thread.tid) : descriptor_path(thread, directory);
}

std::uint64_t position_of(const Thread& thread, int descriptor) {
  if (const off_t position = lseek(thread.group->copies.of(descriptor), 0, SEEK_CUR); position >= 0)
    return static_cast<std::uint64_t>(position);
  return descriptor_field(thread, descriptor, "pos:", 10);
}

int flags_of(const Tracee& thread, int descriptor) {
  return static_cast<int>(descriptor_field(thread, descriptor, "flags:", 8));
}

Descriptors::Descriptors(const ProcessSetup& setup, ProcessDisk& disk, Tracer& tracer, ThreadTable& threads,
                         const Streams& streams, Timers& timers)
    : directory_(setup.directory),
      host_(setup.host),
      report_path_count_(static_cast<int>(setup.report_paths.size())),
      disk_(disk),
      tracer_(tracer),
      threads_(threads),
      streams_(streams),
      timers_(timers) {}

OpenFile Descriptors::find(Thread& thread, int descriptor) {
  using Kind = OpenFile::Kind;
  if (descriptor == kReportDescriptor) return {.kind = Kind::Report, .number = report_path_count_};
  if (const auto known = thread.group->files.find(descriptor); known != thread.group->files.end())
    return known->second;
  const std::string path = descriptor_path(thread, descriptor);
  std::error_code error;
  const std::string name = std::filesystem::read_symlink(path, error);
  if (error) return {};
  OpenFile file{.kind = kind_of(name),
                .is_signalfd = name == "anon_inode:[signalfd]",
                .is_inotify = name == "anon_inode:inotify"};
  if (const std::string prefix = fmt::format("/memfd:{}", kReportName); name.starts_with(prefix))
    file = {.kind = Kind::Report, .number = std::atoi(name.c_str() + prefix.size())};
  if (const int socket = host_ != nullptr ? host_->network.id_of(name) : 0; socket != 0)
    file = {.kind = Kind::Socket, .number = socket};
  if (file.kind == Kind::Input || file.kind == Kind::Channel || file.kind == Kind::Socket ||
      file.kind == Kind::Data)
    file.flags = flags_of(thread, descriptor);
  if (file.kind == Kind::Data) {
    struct stat status{};
    require_success(stat(path.c_str(), &status) == 0, "stat");
    file.inode = status.st_ino;
  }
  // Only a host has named pipes.
  if (struct stat status{}; host_ != nullptr && host_->ipc.has_named_pipes && name.starts_with('/') &&
                            stat(path.c_str(), &status) == 0 && S_ISFIFO(status.st_mode))
    file = {.kind = Kind::Channel, .flags = flags_of(thread, descriptor)};
  return thread.group->files[descriptor] = file;
}

bool Descriptors::is_data(const std::string& path) const {
  if (host_ == nullptr || host_->container == nullptr) return lies_in(path, directory_);
  const ContainerMount* const mount = host_->container->mount_of(path);
  return mount != nullptr && mount->kind == ContainerMount::Kind::Disk;
}

OpenFile::Kind Descriptors::kind_of(const std::string& name) const {
  using Kind = OpenFile::Kind;
  if (const Kind stream = streams_.kind_of(name); stream != Kind::Other) return stream;
  if (name == "/dev/urandom" || name == "/dev/random") return Kind::Random;
  if (!name.starts_with('/')) return Kind::Channel;
  return is_data(name) ? Kind::Data : Kind::Other;
}

void Descriptors::close(Thread& thread) {
  const auto descriptor = static_cast<std::uint32_t>(thread.argument(0));
  forget(*thread.group, descriptor, descriptor);
}

void Descriptors::close_range(Thread& thread) {
  const auto first = static_cast<std::uint32_t>(thread.argument(0));
  const auto last = static_cast<std::uint32_t>(thread.argument(1));
  if (first <= last && (thread.argument(2) & CLOSE_RANGE_CLOEXEC) == 0) forget(*thread.group, first, last);
}

void Descriptors::replace(Thread& thread) {
  const auto descriptor = static_cast<std::uint32_t>(thread.argument(1));
  if (thread.int_argument(0) != thread.int_argument(1)) forget(*thread.group, descriptor, descriptor);
}

void Descriptors::change_flags(Thread&) {
  // Duplicates share their flags, even between processes.
  for (Group& group : threads_.groups()) group.files.clear();
}

void Descriptors::release_held_files(Thread& thread) {
  if (thread.held_files.empty()) return;
  for (const HeldFile& file : end_holding(tracer_, thread)) {
    const auto duplicate = static_cast<std::uint32_t>(file.duplicate);
    forget(*thread.group, duplicate, duplicate);
    tracer_.inject(thread, SYS_close, {duplicate});
  }
}

void Descriptors::forget(Group& group, std::uint32_t first, std::uint32_t last) {
  const auto is_closed = [&](int number) {
    return static_cast<std::uint32_t>(number) - first <= last - first;
  };
  for (const auto& [id, thread] : group.threads) {
    if (thread->wait != Wait::Io) continue;
    if (thread->dormant_in != nullptr &&
        std::ranges::none_of(thread->awaited.value(), is_closed, &pollfd::fd))
      continue;
    thread->rouse();
    for (const HeldFile& file : hold_files(tracer_, *thread, first, last)) timers_.on_move(group, file);
  }
  // A descriptor that has been written to is in the cache.
  for (auto file = group.files.lower_bound(static_cast<int>(first));
       file != group.files.end() && is_closed(file->first); file = group.files.erase(file))
    if (file->second.kind == OpenFile::Kind::Data && (file->second.flags & O_ACCMODE) != O_RDONLY)
      disk_.closed(file->second.inode);
  group.copies.forget(first, last);
  std::erase_if(group.unreported_errors, is_closed);
  timers_.on_close(group, first, last);
  threads_.note_io();
}

}  // namespace pawl::sim::external
