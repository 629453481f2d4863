#include "real/edges/http/process_metrics.h"

#include <fmt/format.h>
#include <unistd.h>

#include <cstdint>
#include <ctime>
#include <fstream>

#include "real/base/memory.h"
#include "real/net/descriptors.h"

namespace pawl::real::http {
namespace {

double clock_seconds(clockid_t clock) noexcept {
  timespec time{};
  ::clock_gettime(clock, &time);
  return static_cast<double>(time.tv_sec) + (static_cast<double>(time.tv_nsec) / 1e9);
}

/// Read once, so that a step of the wall clock does not look like a restart.
const double kProcessStartSeconds = clock_seconds(CLOCK_REALTIME);

std::uint64_t virtual_bytes() {
  std::uint64_t pages = 0;
  std::ifstream("/proc/self/statm") >> pages;
  return pages * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
}

std::string build_labels() {
  const std::string_view version = build_version();
  const std::size_t plus = version.find('+');
  return fmt::format(R"({{version="{}",revision="{}"}})", version.substr(0, plus),
                     plus == std::string_view::npos ? "unknown" : version.substr(plus + 1));
}

}  // namespace

std::string_view build_version() { return PAWL_VERSION; }

std::string process_metrics() {
  std::string text;
  const auto add = [&text](std::string_view name, std::string_view help, auto value,
                           std::string_view labels = "") {
    text += fmt::format("# HELP {0} {1}\n# TYPE {0} {2}\n{0}{3} {4}\n", name, help,
                        name.ends_with("_total") ? "counter" : "gauge", labels, value);
  };
  const auto descriptors = count_descriptors();
  add("process_cpu_seconds_total", "User and system CPU time, in seconds.",
      clock_seconds(CLOCK_PROCESS_CPUTIME_ID));
  add("process_start_time_seconds", "When the process started, in seconds since 1970.", kProcessStartSeconds);
  add("process_resident_memory_bytes", "Resident memory, in bytes.", resident_bytes());
  add("process_virtual_memory_bytes", "Virtual memory, in bytes.", virtual_bytes());
  add("process_open_fds", "Number of open file descriptors.", descriptors.open);
  add("process_max_fds", "Maximum number of open file descriptors.", descriptors.max);
  add("pawl_build_info", "Always 1; the labels identify the binary.", 1, build_labels());
  return text;
}

}  // namespace pawl::real::http
