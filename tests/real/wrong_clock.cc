// Loaded into pawld before the C library (LD_PRELOAD) by tests/campaigns/poison.py: its calendar is off, by
// as much as a file says at that moment. libfaketime cannot do it: it allocates when it is asked the time,
// and jemalloc asks.
//
//   PAWL_CLOCK_AHEAD  the file: seconds, as the eight bytes of a signed number

#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdlib>
#include <ctime>

namespace {

const std::atomic<std::int64_t>* ahead_s = nullptr;

[[gnu::constructor]] void map_file() {
  const char* path = std::getenv("PAWL_CLOCK_AHEAD");
  const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  void* mapped = ::mmap(nullptr, sizeof *ahead_s, PROT_READ, MAP_SHARED, file, 0);
  if (mapped == MAP_FAILED) std::abort();
  ::close(file);
  ahead_s = static_cast<const std::atomic<std::int64_t>*>(mapped);
}

}  // namespace

extern "C" int clock_gettime(clockid_t clock, timespec* time) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, time));
  if (result == 0 && clock == CLOCK_REALTIME && ahead_s != nullptr) time->tv_sec += ahead_s->load();
  return result;
}
