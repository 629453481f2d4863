#include "sim/cli/run_limit.h"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "sim/cli/interrupt.h"

namespace pawl::sim {
namespace {

constexpr std::chrono::seconds kGraceAfterSignal{3};
constexpr std::chrono::seconds kGraceAfterDeadline{10};
constexpr int kSlowestRunFactor = 3;

}  // namespace

RunnerSource with_run_limit(RunnerSource source,
                            std::optional<std::chrono::steady_clock::time_point> deadline) {
  using WallClock = std::chrono::steady_clock;
  // A lost update between threads only picks another slow run.
  const auto slowest = std::make_shared<std::atomic<WallClock::duration>>();
  return [source = std::move(source), deadline, slowest]() -> Runner {
    return [runner = source(), deadline, slowest](RunSettings settings) {
      const WallClock::time_point begin = WallClock::now();
      std::optional<WallClock::time_point> signal_seen;
      settings.should_stop = [&, outer = std::move(settings.should_stop)] {
        if (outer && outer()) return true;
        const WallClock::time_point now = WallClock::now();
        if (is_interrupted() && !signal_seen) signal_seen = now;
        if (signal_seen && now - *signal_seen >= kGraceAfterSignal) return true;
        return deadline && now - std::max(*deadline, begin) >= kGraceAfterDeadline &&
               now - begin >= slowest->load() * kSlowestRunFactor;
      };
      RunResult result = runner(settings);
      if (!result.was_interrupted) *slowest = std::max(slowest->load(), WallClock::now() - begin);
      return result;
    };
  };
}

}  // namespace pawl::sim
