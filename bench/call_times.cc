// Loaded into pawld before the C library (LD_PRELOAD) by bench/budget. It notes when each call on a socket
// and each write of the log began and ended, by the monotonic clock that all processes share.
//
//   PAWL_TIMES  the file for that, which exists and is large enough: five 64-bit numbers a call, as in `Call`

#include <dlfcn.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstdint>
#include <cstdlib>
#include <span>

namespace {

enum class Kind : std::int64_t { Receive = 1, Send, Write };

struct Call {
  Kind kind;
  /// Of this end of the connection.
  std::int64_t port;
  std::int64_t bytes;
  std::int64_t began_ns;
  std::int64_t ended_ns;
};

std::int64_t now_ns() { return std::chrono::steady_clock::now().time_since_epoch().count(); }

std::span<Call> map_calls() {
  const int file = ::open(std::getenv("PAWL_TIMES"), O_RDWR | O_CLOEXEC);
  const auto bytes = static_cast<std::size_t>(::lseek(file, 0, SEEK_END));
  void* memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED | MAP_POPULATE, file, 0);
  if (memory == MAP_FAILED) std::abort();
  return {static_cast<Call*>(memory), bytes / sizeof(Call)};
}

const std::span<Call> calls = map_calls();
std::atomic<std::size_t> count = 0;

std::int64_t port_of(int file) {
  const int error = errno;
  sockaddr_in address{};
  socklen_t size = sizeof address;
  ::getsockname(file, reinterpret_cast<sockaddr*>(&address), &size);
  errno = error;
  return ntohs(address.sin_port);
}

template <auto kInPlaceOf, class... Arguments>
ssize_t timed(const char* name, Kind kind, int file, Arguments... arguments) {
  static const auto next = reinterpret_cast<decltype(kInPlaceOf)>(::dlsym(RTLD_NEXT, name));
  const std::int64_t began = now_ns();
  const ssize_t bytes = next(file, arguments...);
  const std::int64_t ended = now_ns();
  if (bytes <= 0) return bytes;
  if (const std::size_t place = count++; place < calls.size())
    calls[place] = {kind, kind == Kind::Write ? 0 : port_of(file), bytes, began, ended};
  return bytes;
}

}  // namespace

extern "C" {

ssize_t recv(int file, void* bytes, size_t size, int flags) {
  return timed<recv>("recv", Kind::Receive, file, bytes, size, flags);
}
ssize_t recvmsg(int file, msghdr* message, int flags) {
  return timed<recvmsg>("recvmsg", Kind::Receive, file, message, flags);
}
ssize_t send(int file, const void* bytes, size_t size, int flags) {
  return timed<send>("send", Kind::Send, file, bytes, size, flags);
}
ssize_t sendmsg(int file, const msghdr* message, int flags) {
  return timed<sendmsg>("sendmsg", Kind::Send, file, message, flags);
}
// RocksDB appends; only the log is written so.
ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  return timed<pwrite>("pwrite", Kind::Write, file, bytes, size, offset);
}
}
