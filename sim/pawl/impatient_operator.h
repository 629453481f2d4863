#pragma once
// An operator who does not wait for one membership order to finish before giving the next. The node must
// refuse the orders that are unsafe.

#include <cstdint>
#include <vector>

#include "core/node/node.h"

namespace pawl::sim {

/// May add orders to the inputs of the node's next step. `ppm` is the chance per step at an awkward moment:
/// during another change, a leadership transfer, an election or a voter's outage. Other steps have a
/// twentieth of that chance. No order demotes a voter if fewer than `voters_min` would be left.
void give_ill_timed_orders(const raft::Raft& raft, Instant now, std::uint64_t ppm, std::uint64_t voters_min,
                           std::vector<node::Input>& inputs, Choices& choices);

}  // namespace pawl::sim
