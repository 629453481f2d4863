#pragma once
// How the groups before a change of the group count relate to those after it.

#include <cstdint>
#include <ranges>
#include <span>
#include <string_view>

#include "core/base/groups.h"
#include "core/machine/commit/footprint.h"
#include "core/recovery/group_state.h"

namespace pawl::recovery {

struct GroupMapping {
  std::span<GroupState> sources;
  /// They all have one cluster time, which no source exceeds.
  std::span<GroupState> targets;

  std::size_t target_of(std::string_view name) const {
    return commit::group_of_name(name, targets.size()).value;
  }

  /// The targets that take over slots of a source.
  auto successors_of(std::size_t source) const {
    const std::uint16_t first = first_slot_of({source}, sources.size());
    const auto last = static_cast<std::uint16_t>(first_slot_of({source + 1}, sources.size()) - 1);
    return std::views::iota(group_of_slot(first, targets.size()).value,
                            group_of_slot(last, targets.size()).value + 1);
  }

  /// Each group counts its own time. Adding this to a source's deadline keeps the time that remains.
  Duration time_shift(std::size_t source) const { return targets.front().time - sources[source].time; }
};

}  // namespace pawl::recovery
