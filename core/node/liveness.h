#pragma once
// Who of the other members is there. Every node tells every other one so, as often as a leader sends
// heartbeats: one pulse stands for those of all groups that rest.

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/node/zones.h"
#include "core/raft/configuration.h"

namespace pawl::node {

struct Pulse {
  /// Of the sender's process (Options::life).
  std::uint64_t life = 0;
  /// It hears most voters, its disk is sound, and it is not leaving.
  bool can_lead = false;
  /// The sender takes the receiver for dead.
  bool misses_receiver = false;
  /// As Liveness::reach(). 0: unknown.
  std::uint64_t reach = 0;
  /// The sender cannot answer yet: it is in the middle of a long step, or of receiving a long message. Only
  /// `life` is set besides.
  bool is_busy = false;
  /// Its disk quota is reached, so as a leader it would refuse writes that others may have space for.
  bool is_tight = false;
  /// As Options::zone.
  std::string zone{};
};

/// A host stops speaking for a node whose step has taken this long: that node may never return.
inline constexpr Duration kBusyMax = seconds(10);

/// In election timeouts: how long a node must be able to lead before it is handed a group. One that has just
/// come may still be reading its disk, or go again.
inline constexpr std::int64_t kSteadyTimeouts = 4;

/// One step of a node that took longer than a heartbeat interval.
struct Stall {
  Instant from{};
  Instant until{};
};

/// How a peer's reach has compared with this node's for some time.
enum class Reach : std::uint8_t { Smaller, Equal, Greater };

class Liveness {
 public:
  /// Who has said nothing for `timeout` is taken for dead.
  explicit Liveness(Duration timeout, std::uint32_t probation_doublings_max = 0)
      : timeout_(timeout), doublings_max_(probation_doublings_max) {}

  /// True if that is news: the member was taken for dead, or it is another process now.
  bool hear(NodeId member, Instant now, const Pulse& pulse);
  /// Its next message is still arriving, so it cannot send another. That counts like a busy pulse.
  void hear_bytes(NodeId member, Instant now);
  /// As raft::Raft::discount.
  void discount(const Stall& stall);
  /// Its connection has ended.
  void lose(NodeId member);
  /// Takes one member for dead whose time is over, and returns it; kNobody: there is none.
  NodeId expire_one(Instant now);
  /// kNever: nobody is alive.
  Instant next_expiry() const;

  bool is_alive(NodeId member) const { return of(member).is_alive; }
  /// Whether it is, and in this very life.
  bool is_alive(NodeId member, std::uint64_t life) const {
    return is_alive(member) && of(member).life == life;
  }
  /// Of its last pulse; long ago if there was none.
  Instant heard_at(NodeId member) const { return of(member).heard_at; }
  /// Since when it has been there and said that it can lead; kNever: it does not.
  Instant can_lead_since(NodeId member) const { return of(member).can_lead_since; }
  /// Whether it keeps failing, and has not stayed well for long enough. Each further failure doubles that
  /// time. The failures are forgotten once it has been well for twice the longest one.
  bool is_on_probation(NodeId member, Instant now) const;

  /// Since when its disk quota has had room; kNever: it has none.
  Instant has_room_since(NodeId member) const { return of(member).has_room_since; }
  bool has_tight_peer(Instant now) const;
  /// By its last pulse.
  std::string_view zone_of(NodeId member) const;
  bool has_peer_with_zone() const { return !zones_.empty(); }
  /// Of its last busy pulse; long ago if there was none.
  Instant busy_at(NodeId member) const { return of(member).busy_at; }
  /// The latest of all members.
  Instant last_busy_at() const { return last_busy_at_; }
  /// Whether those who are alive, with `self`, are a quorum of the members.
  bool has_quorum(const raft::Configuration& members, NodeId self) const;

  /// How many voters have a working link with this node in both directions, including itself.
  std::uint64_t reach() const { return reach_; }
  /// Recomputes reach().
  void count_reach(const raft::Configuration& members, NodeId self);
  /// Ignores brief differences: nodes notice a failure or a restart at different times.
  Reach reach_of(NodeId member) const;

 private:
  struct Peer {
    std::uint64_t life = 0;
    Instant heard_at{INT64_MIN / 2};
    Instant can_lead_since = kNever;
    bool is_alive = false;
    bool misses_this_node = false;
    /// By its last pulse, and since when its pulses have said so.
    Reach reach = Reach::Equal;
    Instant reach_since{};
    Instant has_room_since{INT64_MIN / 2};
    Instant busy_at{INT64_MIN / 2};
    /// How often it has ceased to be able to lead. A current failure counts once it is over, unless this
    /// node was cut off meanwhile.
    std::uint32_t failures = 0;
    bool is_failing = false;
  };
  Peer of(NodeId member) const;
  Duration probation(std::uint32_t doublings) const;
  void note_failure(Peer& peer) const;

  Duration timeout_;
  std::uint32_t doublings_max_;
  std::uint64_t reach_ = 0;
  Instant last_busy_at_{INT64_MIN / 2};
  std::map<NodeId, Peer> peers_;
  /// Only of the nodes that have one.
  Zones zones_;
};

}  // namespace pawl::node
