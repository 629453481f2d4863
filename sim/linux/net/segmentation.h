#pragma once
// Where TCP splits and joins a program's writes. Segments travel as separate messages, so the reader may get
// each on its own. By default all that a program writes in one step leaves as one segment.

#include <cstdint>

#include "core/base/choices.h"
#include "sim/linux/net/socket.h"

namespace pawl::sim::external {

/// The payload of a TCP segment on Ethernet.
inline constexpr std::int64_t kEthernetSegmentSize = 1'460;

struct WriteSizes {
  /// The write may turn out shorter.
  std::uint64_t write_size = 0;
  std::uint64_t segment_size = 0;
};

/// Chooses whether the next write to this connected socket is separate from the one before, and at which
/// multiples of the segment size it is split. It makes few cuts, because each costs a message.
void plan_segments(Socket& socket, WriteSizes sizes, Choices& choices);

}  // namespace pawl::sim::external
