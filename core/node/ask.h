#pragma once
// What a caller wants of a node: to change something, or to know something.

#include <cstdint>
#include <variant>

#include "core/machine/operation.h"

namespace pawl::node {

using Ask = std::variant<machine::Request, machine::Query>;

/// Names the pipeline of a request among those of its node. A leader that delays a write keeps the later ones
/// of the same pipeline and partition key behind it.
using ConnectionId = std::uint32_t;
/// It may belong to any pipeline. Releases before 0.3 name no other.
inline constexpr ConnectionId kAnyConnection = 0;
/// It belongs to no pipeline, so it has no order to keep.
inline constexpr ConnectionId kNoPipeline = 1;

}  // namespace pawl::node
