#include "sim/pawl/wire/round_trip.h"

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/wire/frame.h"

namespace pawl::sim {

node::FromPeer round_trip(const node::FromPeer& message, wire::EntryCache& cache,
                          std::uint64_t frame_bytes_max) {
  constexpr ClusterId kCluster{0x706177};
  node::FromPeer received{message.from, {}};
  const auto frames =
      wire::encode_envelopes({kCluster, message.from}, message.messages, cache, 0, frame_bytes_max);
  PAWL_SOMETIMES("wire.messages-of-a-step-take-several-frames", frames.size() > 1);
  GroupId group;
  for (const std::string& frame : frames) {
    const std::string_view header = std::string_view(frame).substr(0, wire::kFrameHeaderBytes);
    const std::string_view payload = std::string_view(frame).substr(wire::kFrameHeaderBytes);
    const auto decoded_header = wire::decode_header(header);
    PAWL_CHECK(decoded_header.has_value());
    PAWL_CHECK(wire::check_frame(kCluster, header, payload).has_value());
    auto envelope = wire::decode_envelope(*decoded_header, payload);
    PAWL_CHECK(envelope.has_value());
    PAWL_CHECK(envelope->input.from == message.from);
    PAWL_SOMETIMES("wire.message-travels-as-bytes");
    // Each frame stands by itself, and says anew whose messages it goes on with.
    std::vector<node::PeerMessage>& messages = envelope->input.messages;
    PAWL_CHECK(group == kFirstGroup || std::holds_alternative<node::About>(messages.front()));
    for (node::PeerMessage& one : messages) {
      const auto* about = std::get_if<node::About>(&one);
      if (about != nullptr && std::exchange(group, about->group) == about->group) continue;
      received.messages.push_back(std::move(one));
    }
  }
  PAWL_CHECK(received.messages.size() == message.messages.size());
  return received;
}

}  // namespace pawl::sim
