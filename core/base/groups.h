#pragma once
// How names are shared out among groups: each name has a slot (core/machine/slot.h), and each group a range
// of slots. A cluster keeps its number of groups; only a restore or recovery into a new one changes it.

#include <cstdint>

#include "core/base/ids.h"

namespace pawl {

/// As in Redis Cluster.
inline constexpr std::uint16_t kSlots = 16384;
/// Each has a slot at least.
inline constexpr std::uint64_t kGroupsMax = kSlots;

/// `groups` is 1 to kGroupsMax.
constexpr GroupId group_of_slot(std::uint16_t slot, std::uint64_t groups) { return {slot * groups / kSlots}; }

/// Of the group behind the last one: kSlots.
constexpr std::uint16_t first_slot_of(GroupId group, std::uint64_t groups) {
  return static_cast<std::uint16_t>((group.value * kSlots + groups - 1) / groups);
}

}  // namespace pawl
