#pragma once
// What TCP is to a real host, made of messages that are lost, late and repeated. Every packet bears the
// newest greeting of its connection, so nothing is heard before that; a connection begins with its first
// packet, and ends when it is hung up or has been silent for long.

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <tuple>
#include <vector>

#include "core/identity/acquaintances.h"
#include "sim/scenario/plain_plan.h"
#include "sim/system/system.h"

namespace pawl::sim {

struct Packet {
  /// Counts the starts of the sender's machine, and the connections of that process.
  std::uint64_t life = 0;
  std::uint64_t connection = 0;
  /// Counts the greetings on it.
  std::uint64_t greeting_count = 0;
  std::shared_ptr<const wire::Greeting> greeting{};
  std::vector<node::PeerMessage> parts{};
};

struct Addressed {
  HostId to;
  Packet packet;
};

/// Connections that others have opened.
class Incoming {
 public:
  /// What of it counts.
  std::optional<node::FromPeer> take(HostId from, Packet&& packet, Instant now,
                                     identity::Acquaintances& others);
  void hang_up(HostId from, identity::Acquaintances& others);
  void end_silent_ones(Instant now, identity::Acquaintances& others);
  /// Whether `others` were told of a greeting or an end since the last call.
  bool take_news() { return std::exchange(has_news_, false); }

 private:
  struct Reader {
    identity::Connection number;
    std::uint64_t greeting_count = 0;
    Instant heard_at{};
  };
  using Key = std::tuple<HostId, std::uint64_t, std::uint64_t>;
  template <class IsIt>
  void end_if(const IsIt& is_it, identity::Acquaintances& others);

  std::map<Key, Reader> readers_;
  std::map<HostId, std::uint64_t> newest_lives_;
  identity::Connection last_;
  bool has_news_ = false;
};

/// Those that this process has opened.
class Outgoing {
 public:
  explicit Outgoing(std::uint64_t life) : life_(life) {}

  /// Opens, closes and greets as `others` want it now.
  void follow(const identity::Acquaintances& others, const PlainPlan& plan);
  /// The envelopes, and a packet on each connection that has news or has been silent.
  std::vector<Addressed> send(std::vector<node::Envelope>&& envelopes, Instant now,
                              const identity::Acquaintances& others);
  Instant wake_at() const;
  /// Who is looked for at that machine; kNobody: no node.
  NodeId node_at(HostId host) const;

 private:
  struct Link {
    /// kNobody at a door.
    NodeId node;
    HostId host;
    Packet empty;
    Instant due_at{};
  };

  std::uint64_t life_;
  std::uint64_t opened_ = 0;
  std::vector<Link> links_;
};

}  // namespace pawl::sim
