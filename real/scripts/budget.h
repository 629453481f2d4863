#pragma once
// What one run may still use. Once it has stopped it stays stopped, so catching the error gains nothing.

#include <algorithm>
#include <atomic>
#include <functional>
#include <optional>
#include <string>

#include "core/base/error.h"
#include "real/scripts/limits.h"

namespace pawl::real::scripts {

/// Shared by all runs of a node.
struct Controls {
  std::atomic<int> heavy_runs = 0;
  /// Raising it stops the heavy runs.
  std::atomic<std::uint64_t> kills = 0;
  std::atomic<bool> is_stopping = false;
};

/// Belongs to the thread that creates it. The charge methods return whether the run may continue.
class Budget {
 public:
  /// `may_become_heavy` is called once if the run turns out to be heavy. The run stops if it returns false.
  Budget(Controls& controls, Instant deadline, std::function<bool()> may_become_heavy = nullptr);
  ~Budget();
  Budget(const Budget&) = delete;
  Budget& operator=(const Budget&) = delete;

  bool charge_instructions(std::uint64_t count);
  bool charge_call();
  /// The bytes count even if it returns false.
  bool charge_memory(std::size_t bytes);
  /// They may be garbage of an earlier run.
  void release_memory(std::size_t bytes) { memory_bytes_ -= std::min(bytes, memory_bytes_); }
  std::size_t memory_bytes() const { return memory_bytes_; }
  Duration cpu_time() const;

  /// Only the first reason is kept.
  void stop(Error reason);
  const std::optional<Error>& stop_reason() const { return stop_reason_; }
  bool was_killed() const { return was_killed_; }

 private:
  void check_time();
  void become_heavy();
  void exceed(std::uint64_t limit, const char* unit);

  Controls& controls_;
  Instant deadline_;
  std::function<bool()> may_become_heavy_;
  std::int64_t cpu_start_ns_;
  std::int64_t checked_at_ns_ = 0;
  std::uint64_t instructions_ = 0;
  std::size_t calls_ = 0;
  std::size_t memory_bytes_ = 0;
  /// Set for a heavy run: Controls::kills when it became one.
  std::optional<std::uint64_t> kills_seen_;
  std::optional<Error> stop_reason_;
  bool is_running_ = true;
  bool was_killed_ = false;
};

}  // namespace pawl::real::scripts
