#include "real/scripts/budget.h"

#include <ctime>
#include <utility>

#include "real/base/clock.h"

namespace pawl::real::scripts {
namespace {

std::int64_t read_ns(clockid_t clock) {
  timespec time;
  ::clock_gettime(clock, &time);
  return time.tv_sec * 1'000'000'000 + time.tv_nsec;
}

}  // namespace

Budget::Budget(Controls& controls, Instant deadline, std::function<bool()> may_become_heavy)
    : controls_(controls),
      deadline_(deadline),
      may_become_heavy_(std::move(may_become_heavy)),
      cpu_start_ns_(read_ns(CLOCK_THREAD_CPUTIME_ID)) {}

Budget::~Budget() {
  if (kills_seen_) --controls_.heavy_runs;
}

bool Budget::charge_instructions(std::uint64_t count) {
  instructions_ += count;
  if (instructions_ > kInstructionsMax) exceed(kInstructionsMax, "instructions");
  // One instruction can take long, so each reads the coarse clock. The exact ones are read when it ticks.
  if (const std::int64_t now = read_ns(CLOCK_MONOTONIC_COARSE); now != checked_at_ns_) {
    checked_at_ns_ = now;
    check_time();
  }
  return is_running_;
}

bool Budget::charge_call() {
  if (++calls_ > kCallsMax) exceed(kCallsMax, "commands");
  return charge_instructions(0);
}

bool Budget::charge_memory(std::size_t bytes) {
  memory_bytes_ += bytes;
  if (memory_bytes_ > kMemoryBytesMax) exceed(kMemoryBytesMax >> 20U, "MiB of memory");
  if (memory_bytes_ > kHeavyMemoryBytes) become_heavy();
  return charge_instructions(0);
}

void Budget::stop(Error reason) {
  if (std::exchange(is_running_, false)) stop_reason_ = std::move(reason);
}

Duration Budget::cpu_time() const { return {read_ns(CLOCK_THREAD_CPUTIME_ID) - cpu_start_ns_}; }

void Budget::check_time() {
  const Duration used = cpu_time();
  if (used > kCpuTimeMax) exceed(kCpuTimeMax.ns / seconds(1).ns, "seconds of CPU time");
  if (used > kHeavyCpuTime) become_heavy();
  if (kills_seen_ && *kills_seen_ != controls_.kills) {
    was_killed_ = true;
    stop({ErrorCode::ScriptFailed, "ERR the script was stopped by SCRIPT KILL"});
  }
  if (controls_.is_stopping) stop({ErrorCode::ShuttingDown, "this node is shutting down; try another"});
  if (read_monotonic() > deadline_)
    stop({ErrorCode::Overloaded, "the script did not commit before its deadline; nothing was changed"});
}

void Budget::become_heavy() {
  if (kills_seen_) return;
  kills_seen_ = controls_.kills;
  if (++controls_.heavy_runs > kHeavyRunsMax || (may_become_heavy_ && !may_become_heavy_()))
    stop({ErrorCode::Overloaded, "this node is running too many long or large scripts; try again"});
}

void Budget::exceed(std::uint64_t limit, const char* unit) {
  if (is_running_)
    stop({ErrorCode::ScriptFailed,
          "ERR the script exceeded its limit of " + std::to_string(limit) + " " + unit});
}

}  // namespace pawl::real::scripts
