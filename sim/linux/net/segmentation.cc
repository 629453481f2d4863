#include "sim/linux/net/segmentation.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>

namespace pawl::sim::external {
namespace {

constexpr std::uint64_t kSeparatePerMillion = 250'000;
constexpr std::uint64_t kSplitPerMillion = 500'000;
constexpr std::uint64_t kCutsPerWriteMax = 3;
/// While a connection has so many cuts ahead, it gets no more.
constexpr std::size_t kCutsAheadMax = 4;

}  // namespace

void plan_segments(Socket& socket, WriteSizes sizes, Choices& choices) {
  std::set<std::uint64_t>& cuts = socket.connection->cuts();
  // The write before may have been short. Its cuts must not fall into this one.
  if (!cuts.empty()) cuts.erase(cuts.upper_bound(next_offset(socket)), cuts.end());
  if (cuts.size() >= kCutsAheadMax) return;
  if (socket.write_count > 0 && choices.chance("tcp.separate", kSeparatePerMillion))
    cuts.insert(next_offset(socket));
  const std::uint64_t own_size = socket.option(IPPROTO_TCP, TCP_MAXSEG, 0U);
  const std::uint64_t segment_size =
      own_size == 0 ? sizes.segment_size : std::min(sizes.segment_size, own_size);
  if (sizes.write_size <= segment_size || !choices.chance("tcp.split", kSplitPerMillion)) return;
  const std::uint64_t begin = next_offset(socket);
  const std::uint64_t places = (sizes.write_size - 1) / segment_size;
  for (std::uint64_t count = 1 + choices.choose("tcp.split_count", kCutsPerWriteMax); count > 0; --count)
    cuts.insert(begin + (1 + choices.choose("tcp.split_at", places)) * segment_size);
}

}  // namespace pawl::sim::external
