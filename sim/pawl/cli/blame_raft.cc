#include "sim/pawl/cli/blame_raft.h"

#include <fmt/format.h>

#include "sim/cli/interrupt.h"
#include "sim/explore/search.h"
#include "sim/pawl/explore/raft_world.h"
#include "sim/pawl/explore/story.h"

namespace pawl::sim {

std::optional<CoreFailure> blame_raft(std::chrono::nanoseconds time) {
  using namespace explore;
  throw_failed_checks();
  for (const Bounds& bounds : all_bounds()) {
    Universe universe(bounds, true);
    Limits limits;
    limits.time = time / all_bounds().size();
    limits.bytes = std::uint64_t{1} << 30U;
    const Watch watch{.is_interrupted = [] { return is_interrupted(); },
                      .world_bytes = [&] { return universe.bytes(); }};
    const Result result = Search(RaftWorld(universe), limits, watch).run();
    if (result.end == End::Interrupted) return std::nullopt;
    if (result.end != End::Violation) continue;
    return CoreFailure{
        fmt::format("{} after {} steps of model checking", result.violation, result.way.size()),
        story_of(universe, result.way, result.violation)};
  }
  return std::nullopt;
}

}  // namespace pawl::sim
