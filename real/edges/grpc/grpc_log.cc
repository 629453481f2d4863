#include "real/edges/grpc/grpc_log.h"

#include <grpc/support/log.h>

#include <chrono>
#include <cstdint>
#include <mutex>
#include <optional>

namespace pawl::real::api {
namespace {

constexpr std::chrono::seconds kInterval{10};

/// gRPC takes a plain function, so what it needs has no other place.
struct Sink {
  std::mutex mutex;
  std::optional<Log> log;
  std::chrono::steady_clock::time_point next;
  std::uint64_t withheld = 0;
};

Sink& sink() {
  static Sink one;
  return one;
}

void write(gpr_log_func_args* line) {
  if (line->severity != GPR_LOG_SEVERITY_ERROR) return;
  Sink& to = sink();
  const std::lock_guard lock(to.mutex);
  const auto now = std::chrono::steady_clock::now();
  if (now < to.next) {
    ++to.withheld;
    return;
  }
  to.next = now + kInterval;
  to.log->warn("gRPC says: {} ({} lines withheld since the last)", line->message,
               std::exchange(to.withheld, 0));
}

}  // namespace

void bring_grpc_log_to(const Log& log) {
  {
    const std::lock_guard lock(sink().mutex);
    sink().log.emplace(log);
  }
  gpr_set_log_function(write);
}

}  // namespace pawl::real::api
