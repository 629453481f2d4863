// What people are told when two machines go by one number. It decides nothing. The rest of Peers
// (real/peers/peers.h).

#include <fmt/format.h>

#include "real/base/clock.h"
#include "real/peers/peers.h"

namespace pawl::real {
namespace {

/// What a process sent before it ended may be read so long behind its successor's greeting.
constexpr Duration kLastWordsMax = seconds(2);

}  // namespace

void Peers::note_process(Reader& speaker, const wire::Greeting& greeting) {
  speaker.node = greeting.birth.from.node;
  // A member greets again on the same connection when it has news.
  if (speaker.life == greeting.life) return;
  speaker.life = greeting.life;
  speaker.address +=
      fmt::format(" (Redis clients {}, gRPC {})", greeting.resp_address, greeting.grpc_address);
  if (Newest& newest = newest_[speaker.node]; newest.life != greeting.life)
    newest = {.life = greeting.life, .address = speaker.address, .since = read_monotonic()};
  // Who is still listened to and says to be elsewhere is no earlier process. Before the cluster begins nodes
  // say nothing else.
  for (const auto& [number, other] : readers_)
    if (other.node == speaker.node && other.life != speaker.life && other.address != speaker.address)
      warn_of_twins(speaker.node, other.address, speaker.address);
}

/// An earlier process of a member is silent when a later one has come; if not, there are two.
void Peers::look_for_twins(const Reader& speaker) {
  const Newest& newest = newest_[speaker.node];
  if (newest.life == speaker.life) return;
  if (read_monotonic() - newest.since >= kLastWordsMax)
    warn_of_twins(speaker.node, speaker.address, newest.address);
}

void Peers::warn_of_twins(NodeId node, const std::string& one, const std::string& other) {
  const LogMessage message = log_message(
      "two processes use the same node ID: stop one or give it its own --id peer={} first={} second={}",
      node.value, one, other);
  if (const auto line = seldom_.pass(message, read_monotonic())) log_.write(LogLevel::Warn, *line);
}

/// A new folder calls itself by a member's number, and waits for an answer elsewhere.
void Peers::look_for_stranger(const Reader& speaker, const wire::Greeting& greeting) {
  const AddressBook& addresses = others_.membership().known().addresses;
  const auto known = addresses.find(speaker.node);
  const auto said = identity::place_of(greeting.peer_address, speaker.host);
  if (!greeting.is_joining || known == addresses.end() || !said || *said == known->second) return;
  const LogMessage message = log_message(
      "joining node uses a member's ID at a different address peer={0} address={1} member_address={2} "
      "remedy=\"if the member has moved, run `pawl member set-address {0} {1}`; otherwise give the new node "
      "its own --id\"",
      speaker.node.value, text_of(*said), text_of(known->second));
  if (const auto line = seldom_.pass(message, read_monotonic())) log_.write(LogLevel::Warn, *line);
}

}  // namespace pawl::real
