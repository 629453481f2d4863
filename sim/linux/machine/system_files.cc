#include "sim/linux/machine/system_files.h"

#include <fcntl.h>
#include <fmt/format.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/syscall.h>

#include <cerrno>
#include <optional>

#include "sim/linux/descriptors/descriptors.h"

namespace pawl::sim::external {
namespace {

/// These files of a process are real.
bool is_real_process_file(std::string_view file) {
  const std::string_view name = file.substr(0, file.find('/'));
  return name.empty() || name == "exe" || name == "fd" || name == "cwd" || name == "cmdline" ||
         name == "auxv" || name == "environ";
}

bool is_lookup(std::int64_t call) {
  return call == SYS_stat || call == SYS_lstat || call == SYS_access || call == SYS_readlink ||
         call == SYS_newfstatat || call == SYS_statx || call == SYS_faccessat || call == SYS_faccessat2 ||
         call == SYS_readlinkat;
}

}  // namespace

SystemFiles::SystemFiles(const ProcessSetup& setup, Tracer& tracer, const Paths& paths, const ProcFiles& proc,
                         FileStatus& status, Machine& machine)
    : tracer_(tracer),
      paths_(paths),
      proc_(proc),
      status_(status),
      machine_(machine),
      is_networked_(setup.host != nullptr) {
  const std::string cpus = setup.cpu_count == 1 ? "0\n" : fmt::format("0-{}\n", setup.cpu_count - 1);
  for (const char* name : {"online", "possible", "present"})
    substitutes_[fmt::format("/sys/devices/system/cpu/{}", name)].content = cpus;
  std::string& models = substitutes_["/proc/cpuinfo"].content;
  for (std::uint32_t cpu = 0; cpu < setup.cpu_count; ++cpu) {
    cpu_times_ += fmt::format("cpu{} 0 0 0 0 0 0 0 0 0 0\n", cpu);
    models += fmt::format("processor\t: {}\nmodel name\t: Simulated CPU\ncpu MHz\t\t: 1000.000\n\n", cpu);
  }
  for (std::size_t i = 0; i < setup.report_paths.size(); ++i)
    substitutes_[setup.report_paths[i]] = {
        .content = {}, .name = fmt::format("{}{}", kReportName, i), .is_writable = true};
  for (const auto& [path, content] : setup.libraries) substitutes_[path].content = content;
  if (!is_networked_) return;
  for (const auto& [path, content] : setup.host->fixed_files) substitutes_[path].content = content;
}

bool SystemFiles::is_hidden(const Thread& thread, std::string_view path) const {
  // Runtimes would take their number of CPUs from the limits of the real control group.
  if (!is_networked_) return path.starts_with("/sys/fs/cgroup");
  if (const auto own = proc_.process_path(thread, path)) return !is_real_process_file(own->file);
  // These files of a container are its own.
  if (paths_.container() != nullptr && lies_in(path, kControlGroupMount)) return false;
  // Listings answers for the directory itself.
  return (path.starts_with("/proc/") && path != "/proc/") || path.starts_with("/sys/");
}

std::string SystemFiles::path_of(const Thread& thread) const {
  const std::optional<CallPath> path = Paths::path_of(thread, 0);
  return path ? paths_.anchored_in_proc(thread, *path) : "";
}

std::optional<std::string> SystemFiles::current_content_of(const Thread& thread,
                                                           const std::string& path) const {
  // Programs add the time of the boot to a process's start time, to tell whether a PID file is stale.
  if (path == "/proc/stat") return fmt::format("{}btime {}\n", cpu_times_, proc_.boot_time() / kSecond);
  if (path == "/proc/sys/kernel/random/uuid") {
    const std::uint64_t high = machine_.random_word();
    const std::uint64_t low = machine_.random_word();
    // The fixed bits are those of a UUID of version 4.
    return fmt::format("{:08x}-{:04x}-4{:03x}-{:04x}-{:012x}\n", high >> 32U, high >> 16U & 0xffffU,
                       high & 0xfffU, 0x8000U | low >> 50U, low & 0xffff'ffff'ffffU);
  }
  return is_networked_ ? proc_.content_of(thread, path) : std::nullopt;
}

bool SystemFiles::handle(Thread& thread) {
  const bool opens = thread.call() == SYS_open || thread.call() == SYS_openat;
  if (!opens && !is_lookup(thread.call())) return false;
  const std::string path = path_of(thread);
  const auto use = opens ? &SystemFiles::open_substitute : &SystemFiles::look_up_substitute;
  if (const auto found = substitutes_.find(path);
      found != substitutes_.end() && (opens || !found->second.is_writable)) {
    (this->*use)(thread, found->second);
  } else if (auto content = current_content_of(thread, path)) {
    Substitute current{.content = std::move(*content)};
    (this->*use)(thread, current);
  } else if ((opens || (is_networked_ && proc_.process_path(thread, path))) && is_hidden(thread, path)) {
    // Programs that find a file expect to open it. A lookup may pass other hidden paths on its way.
    thread.decline(ENOENT, path);
  }
  return thread.call() < 0;
}

int SystemFiles::descriptor_of(Substitute& substitute) {
  auto& [content, name, is_writable, file] = substitute;
  if (file.is_open()) return file.get();
  file = FileDescriptor(memfd_create(name.c_str(), MFD_CLOEXEC));
  struct stat status{};
  require_success(write(file.get(), content.data(), content.size()) == std::ssize(content) &&
                      fchmod(file.get(), is_writable ? 0666 : 0444) == 0 && fstat(file.get(), &status) == 0,
                  "memfd_create");
  status_.add_substitute(status);
  return file.get();
}

void SystemFiles::look_up_substitute(Thread& thread, Substitute& substitute) {
  const auto answer_access = [&](int argument) {
    thread.answer((thread.int_argument(argument) & (W_OK | X_OK)) != 0 ? -EACCES : 0);
  };
  switch (thread.call()) {
    case SYS_readlink:
    case SYS_readlinkat: return thread.answer(-EINVAL);
    case SYS_access: return answer_access(1);
    case SYS_faccessat:
    case SYS_faccessat2: return answer_access(2);
    default: break;
  }
  struct stat status{};
  require_success(fstat(descriptor_of(substitute), &status) == 0, "stat");
  status_.report(thread, status);
}

void SystemFiles::open_substitute(Thread& thread, Substitute& substitute) {
  const int flags = thread.int_argument(thread.call() == SYS_openat ? 2 : 1) & (O_CLOEXEC | O_ACCMODE);
  if (!substitute.is_writable && (flags & O_ACCMODE) != O_RDONLY) return thread.answer(-EACCES);
  thread.answer(tracer_.open_own_file(thread, descriptor_of(substitute), flags));
}

}  // namespace pawl::sim::external
