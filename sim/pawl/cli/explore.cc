#include "sim/pawl/cli/explore.h"

#include <fmt/format.h>

#include <memory>
#include <string>
#include <vector>

#include "sim/cli/expedition.h"
#include "sim/cli/files.h"
#include "sim/pawl/explore/raft_world.h"
#include "sim/pawl/explore/story.h"

namespace pawl::sim {
namespace {

using namespace explore;

struct Asked {
  ExpeditionOrder order;
  bool has_no_memory = false;
  std::string story;
};

ExitCode leave_story(Universe& universe, const Result& result, const std::string& file) {
  if (file.empty()) {
    fmt::print("  --story FILE writes it as a text test for tests/raft\n");
    return kViolation;
  }
  if (!write_file(file, story_of(universe, result.way, result.violation))) return kCannotWrite;
  fmt::print("  story: {} (raft_interaction_test {} replays it)\n", file, file);
  return kViolation;
}

Expedition expedition(const Bounds& bounds, const Asked& asked) {
  const auto universe = std::make_shared<Universe>(bounds, !asked.has_no_memory);
  Expedition it = expedition_into<RaftWorld>(universe, [universe] {
    return fmt::format("{} core steps executed, the rest cached; {} distinct nodes, {} messages",
                       universe->core_steps(), universe->nodes_known(), universe->messages_known());
  });
  it.aftermath = [universe, file = asked.story](const Result& result) {
    return leave_story(*universe, result, file);
  };
  return it;
}

ExitCode explore_raft(const Asked& asked) {
  Atlas atlas;
  for (const Bounds& it : all_bounds()) atlas.entries.push_back({it.name, it.about});
  atlas.open = [&asked](std::size_t place,
                        const std::vector<std::string>& changes) -> std::expected<Expedition, std::string> {
    const auto bounds = changed(all_bounds()[place], changes);
    if (!bounds) return std::unexpected(bounds.error());
    return expedition(*bounds, asked);
  };
  throw_failed_checks();
  return explore_worlds(asked.order, atlas);
}

}  // namespace

Verb explore_verb() {
  const auto asked = std::make_shared<Asked>();
  std::vector<Option> options = options_of(asked->order);
  options.push_back({.name = "--story",
                     .about = "write a violation to this file as a text test for tests/raft",
                     .place = &asked->story});
  options.push_back({.name = "--no-memory",
                     .about = "execute every step again and compare it with the cached result",
                     .place = &asked->has_no_memory});
  return {"explore", "model-check Raft: visit every reachable state within small bounds", std::move(options),
          [asked] { return explore_raft(*asked); }};
}

}  // namespace pawl::sim
