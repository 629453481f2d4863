#pragma once
// What a caller wants of a node: to change something, or to know something.

#include <cstdint>
#include <variant>

#include "core/base/ids.h"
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
/// Set in the ID of a pipeline that can have reads and writes pending together, so that its node must keep
/// them apart (pipelines.h). Other pipelines wait for the one kind before they send the other.
inline constexpr ConnectionId kMixesReadsAndWrites = 1U << 31U;

/// Orders the reads that one replica has evaluated: a higher number saw the same state or a later one.
struct ReadStamp {
  /// A peer's read whose place in that order is unknown, because it went through the log.
  static constexpr std::uint64_t kUnordered = 1;

  /// The term of the leader that a read was forwarded to; zero for this node's own replica.
  Term forwarded_in{};
  /// Zero if the response is not that of an evaluated read.
  std::uint64_t number = 0;

  bool follows(const ReadStamp& earlier) const {
    return forwarded_in == earlier.forwarded_in && earlier.number > kUnordered && number > earlier.number;
  }
};

}  // namespace pawl::node
