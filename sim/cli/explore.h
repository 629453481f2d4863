#pragma once
// `explore` for a system that says what sim/explore/small_system.h asks for.

#include <fmt/format.h>

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "sim/cli/expedition.h"
#include "sim/cli/knobs.h"
#include "sim/explore/small_world.h"

namespace pawl::sim {

template <explore::SmallSystem S>
Expedition expedition_of(const explore::SmallBounds& bounds, typename S::Plan plan) {
  const auto universe = std::make_shared<explore::SmallUniverse<S>>(bounds, std::move(plan));
  return expedition_into<explore::SmallWorld<S>>(universe, [universe] {
    return fmt::format(
        "{} node steps executed, the rest cached; {} distinct hosts, {} messages, {} observers",
        universe->node_steps(), universe->hosts_known(), universe->messages_known(),
        universe->observers_known());
  });
}

template <explore::SmallSystem S>
Verb small_worlds_verb() {
  struct Asked {
    ExpeditionOrder order;
    std::vector<std::string> knobs;
  };
  const auto asked = std::make_shared<Asked>();
  std::vector<Option> options = options_of(asked->order);
  if (!S::knobs().empty())
    options.push_back({.name = "--knob",
                       .about = "set a knob of the system, for example " +
                                std::string(S::knobs().front().name) + "=1 (repeatable)",
                       .place = &asked->knobs});
  return {
      "explore", "model-check: visit every reachable state within small bounds", std::move(options), [asked] {
        Atlas atlas;
        for (const explore::SmallBounds& it : S::small_worlds()) atlas.entries.push_back({it.name, it.about});
        atlas.open = [&](std::size_t place,
                         const std::vector<std::string>& changes) -> std::expected<Expedition, std::string> {
          const std::span<const explore::SmallBounds> worlds = S::small_worlds();
          const auto bounds = changed(worlds[place], changes);
          if (!bounds) return std::unexpected(bounds.error());
          const auto knobs = knobs_of(S::knobs(), asked->knobs);
          if (!knobs) return std::unexpected(knobs.error());
          typename S::Plan plan;
          plan.hosts = bounds->hosts;
          plan.knobs = *knobs;
          return expedition_of<S>(*bounds, std::move(plan));
        };
        return explore_worlds(asked->order, atlas);
      }};
}

}  // namespace pawl::sim
