// Loaded into pawld before the C library (LD_PRELOAD) by tests/campaigns/failing_calls.py. It writes down
// every call that changes the data folder, pawl's own and RocksDB's, and lets one of them fail.
//
//   PAWL_CALLS_FOLDER  the data folder
//   PAWL_CALLS_LIST    the file that gets a line for each call, as `fsync /rows/#.sst`; `!` before the failed
//   one PAWL_CALLS_FAULT   `HOW N CALL`: the Nth such line fails; HOW is kill, eio, enospc or short
//   PAWL_CALLS_DELAY   a file that says how many milliseconds a write of the log takes
//   (tests/campaigns/slow_disks.py)

#include <dlfcn.h>
#include <fcntl.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <climits>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <string_view>

namespace {

std::string_view setting(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

std::string path_of(int file) {
  char path[PATH_MAX];
  const ssize_t size = ::readlink(("/proc/self/fd/" + std::to_string(file)).c_str(), path, sizeof path);
  return {path, size < 0 ? 0 : static_cast<std::size_t>(size)};
}

/// Threads take turns as they like, and number their files so: a call is known among those of its kind.
std::string name_of(std::string_view call, std::string_view path) {
  std::string name = std::string(call) + (path.empty() ? " /" : " ");
  for (const char c : path) {
    const bool is_digit = c >= '0' && c <= '9';
    if (!is_digit || name.back() != '#') name += is_digit ? '#' : c;
  }
  return name;
}

/// How this call is to fail; empty: it is not.
std::string_view fault_of(std::string_view call, std::string_view path) {
  const std::string_view folder = setting("PAWL_CALLS_FOLDER");
  if (folder.empty() || !path.starts_with(folder)) return {};
  static const int list = ::open(setting("PAWL_CALLS_LIST").data(), O_WRONLY | O_CREAT | O_APPEND, 0600);
  static std::atomic<int> seen = 0;
  const std::string name = name_of(call, path.substr(folder.size()));
  const std::string_view fault = setting("PAWL_CALLS_FAULT");
  const std::string_view how = fault.substr(0, fault.find(' '));
  const bool is_it = fault.ends_with(' ' + name) && ++seen == std::atoi(fault.data() + how.size());
  const std::string line = (is_it ? "!" : "") + name + '\n';
  ::syscall(SYS_write, list, line.data(), line.size());
  if (is_it && how == "kill") ::raise(SIGKILL);
  return is_it ? how : std::string_view{};
}

template <class Result, class... Arguments>
Result pass_on(std::string_view fault, const char* call, Arguments... arguments) {
  if (fault.empty() || fault == "short")
    return reinterpret_cast<Result (*)(Arguments...)>(::dlsym(RTLD_NEXT, call))(arguments...);
  errno = fault == "eio" ? EIO : ENOSPC;
  return -1;
}

template <class... Arguments>
int change(const char* call, std::string_view path, Arguments... arguments) {
  return pass_on<int>(fault_of(call, path), call, arguments...);
}

void linger() {
  if (setting("PAWL_CALLS_DELAY").empty()) return;
  const auto began = std::chrono::steady_clock::now();
  for (long ms = 0; std::ifstream(setting("PAWL_CALLS_DELAY").data()) >> ms; ::usleep(5000))
    if (std::chrono::steady_clock::now() - began >= std::chrono::milliseconds(ms)) return;
}

/// A direct write is whole blocks, or none.
template <class... Offset>
ssize_t write_bytes(const char* call, int file, const void* bytes, std::size_t count, Offset... offset) {
  constexpr std::size_t kBlockBytes = 4096;
  const std::string_view fault = fault_of(call, path_of(file));
  if (fault == "short") count = count < kBlockBytes ? count / 2 : count / 2 / kBlockBytes * kBlockBytes;
  return pass_on<ssize_t>(fault, call, file, bytes, count, offset...);
}

}  // namespace

extern "C" {

ssize_t write(int file, const void* bytes, std::size_t count) {
  return write_bytes("write", file, bytes, count);
}
ssize_t pwrite(int file, const void* bytes, std::size_t count, off_t offset) {
  linger();
  return write_bytes("pwrite", file, bytes, count, offset);
}
int fsync(int file) { return change("fsync", path_of(file), file); }
int fdatasync(int file) { return change("fdatasync", path_of(file), file); }
int ftruncate(int file, off_t size) noexcept { return change("ftruncate", path_of(file), file, size); }
int fallocate(int file, int mode, off_t offset, off_t count) {
  return change("fallocate", path_of(file), file, mode, offset, count);
}
int posix_fallocate(int file, off_t offset, off_t count) {
  const int result = change("posix_fallocate", path_of(file), file, offset, count);
  return result < 0 ? errno : result;
}
int rename(const char* from, const char* to) noexcept { return change("rename", to, from, to); }
int unlink(const char* path) noexcept { return change("unlink", path, path); }
int mkdir(const char* path, mode_t mode) noexcept { return change("mkdir", path, path, mode); }

}  // extern "C"
