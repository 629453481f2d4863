#include "core/node/effects.h"

#include <algorithm>

namespace pawl::node {

std::vector<PeerMessage>& mail_to(NodeId peer, std::vector<Envelope>& mail) {
  constexpr std::size_t kFewPeers = 4;
  constexpr std::size_t kFewMessages = 2;
  const auto place = std::ranges::lower_bound(mail, peer, {}, &Envelope::to);
  if (place != mail.end() && place->to == peer) return place->messages;
  const bool is_last = place == mail.end();
  // A leader mostly writes to all others.
  if (mail.empty()) mail.reserve(kFewPeers);
  Envelope& envelope =
      is_last ? mail.emplace_back(Envelope{peer, {}}) : *mail.insert(place, Envelope{peer, {}});
  envelope.messages.reserve(kFewMessages);
  return envelope.messages;
}

Error several_roots() {
  return {ErrorCode::InvalidArgument,
          "a lock and its session must share one partition key: give their names the same {tag}, or the same "
          "prefix before the first /"};
}

}  // namespace pawl::node
