#pragma once
// Listings of sequences and locks. Each group answers for itself, so only its own part is linearizable.

#include <string>

#include "sim/pawl/store/cluster_state.h"

namespace pawl::sim {

/// Both return what is wrong, or an empty string. The request arrived at `first` of the serial order.
std::string check_listing(const model::ClusterState& state, const machine::SequenceList& list,
                          std::uint64_t first, const machine::Listed& page);
std::string check_listing(const model::ClusterState& state, const machine::LockList& list,
                          std::uint64_t first, const machine::LocksListed& page);

}  // namespace pawl::sim
