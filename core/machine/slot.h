#pragma once
// Names are shared out by their roots, as Redis Cluster shares out keys: what stands together has one slot,
// and a slot is the smallest thing that can be counted or moved by itself.

#include <cstdint>
#include <string_view>

#include "core/base/groups.h"

namespace pawl::machine {

/// CRC-16/XMODEM of the bytes modulo kSlots (Redis Cluster specification, "Key distribution model"). A name
/// has the slot of its root (root_of).
std::uint16_t slot_of_root(std::string_view root);

}  // namespace pawl::machine
