#pragma once
// Whom a process speaks with. Every node opens one connection to each other one and only sends on it; the
// first thing that it says there is a greeting, and it greets again when it has news. Until a greeting is
// compared nothing counts that comes behind it. Who is no member and calls is answered, too: it may want to
// become one, or not know yet that it is none any more.
//
// Several connections may go by one node's number: its last process and its next, a copy of its folder that
// runs elsewhere, a new machine that was given a number which is taken. The node is *the one that hears this
// one*, for that one sits where this one sends to.
//
// A value, the same in both hosts. After each call that changes it, a host does this, in this order:
//   1. make membership().known() durable, if it has changed
//   2. end, if there is a refusal()
//   3. tell each whom it is connected with greeting_to(), if that has changed, and keep connections to
//   links()
//      and to the doors of known().join, and likewise to takeover_links() with greeting_on()
//   4. run a node, from the moment at which membership().has_begun()
//   5. resolve hosts_to_resolve()
//
// At its start, a host times listening().

#include <cstdint>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/identity/command_line.h"
#include "core/identity/listening.h"
#include "core/identity/membership.h"
#include "core/identity/other_clusters.h"
#include "core/node/effects.h"
#include "core/raft/raft.h"
#include "core/wire/frame.h"

namespace pawl::identity {

/// Why a greeting ends its connection.
enum class Rebuff : std::uint8_t {
  OtherCluster,
  OtherGroups,  ///< of this cluster, and takes it for one of another number of groups
  NoMember,     ///< and does not ask to become one; or it was overtaken
  OtherLevel,   ///< one of the two does not serve at a feature level that the other accepts
  FormerPeer,   ///< its cluster counts this node as a member, but this node's data directory is empty
};

/// A member that prevents finalizing an upgrade: it runs an older version, or is not connected.
struct UpgradeBlocker {
  NodeId node;
  bool is_connected = false;
};

/// Why a node does not take the operator's order to found a cluster, or to serve again.
struct InitRefusal {
  enum class Why : std::uint8_t {
    Exists,         ///< it belongs to a cluster, or is joining one
    MemberMissing,  ///< `node` is not connected, or has other members or groups
    InDoubt,        ///< `node` has heard another cluster, so the order must be forced
    RivalRuns,      ///< the cluster to which it yields still has a quorum
  };
  Why why = Why::Exists;
  NodeId node;
};

/// The operator's command `pawl takeover`.
struct TakeoverOrder {
  /// Peer addresses of old nodes, beside those that the cluster knows.
  std::vector<std::string> addresses{};
  bool is_forced = false;
  /// The old nodes are gone for good.
  bool forgets = false;
};

struct TakeoverRefusal {
  enum class Why : std::uint8_t {
    NotRestored,     ///< The cluster has no predecessor, or is a drill.
    Yields,          ///< This node may not serve itself.
    Ended,           ///< An earlier order has said that the old nodes are gone.
    InvalidAddress,  ///< The one in `addresses` cannot be called, or is one too many.
    NoAddresses,     ///< Neither the backup nor the order has any.
    Asking,          ///< The old nodes have not had time to respond, so the order must be repeated.
    SourceServes,    ///< The nodes at `addresses` have a quorum.
    Unanswered,      ///< Something at `addresses` accepts connections, but does not respond.
  };
  Why why = Why::NotRestored;
  std::vector<std::string> addresses{};
};

/// A connection that this node keeps to a node of a predecessor, or of a successor.
struct TakeoverLink {
  /// The address to connect to.
  std::string to;
  /// The address at which the successor calls the predecessor.
  std::string old_address;
  bool is_response = false;
  auto operator<=>(const TakeoverLink&) const = default;
};

/// A node that is there, is no member, and asks to become one.
struct Guest {
  NodeId node;
  /// Which member it would be with its folder.
  NodeId folder;
  Address address;
};

/// Where a node is found that says `told` of itself. Who listens everywhere on its machine is found at
/// `host`, where it calls from.
std::optional<Address> place_of(const std::string& told, const std::string& host);

class Acquaintances {
 public:
  /// Of `own` count its life, its supported level and where clients find it. `groups`: as the command line
  /// says.
  Acquaintances(Membership membership, wire::Greeting own, std::optional<std::uint64_t> groups);

  // -- what happens --

  /// `host`: where the connection comes from. Error: the host is to end it.
  std::expected<void, Rebuff> greeted(Connection connection, wire::Greeting greeting,
                                      const std::string& host);
  struct Heard {
    NodeId member;
    /// Earlier processes of its node, whose connections the host is to end.
    std::vector<Connection> overtaken;
  };
  /// Who says that; none: it counts for nothing. This call alone leaves the host no other duty.
  std::optional<Heard> hear(Connection connection, const node::FromPeer& said);
  /// Also of one that never greeted.
  void ended(Connection connection);
  /// As Membership::follow.
  void follow(const raft::Configuration& newest, const raft::MembersSince& settled);
  void tell_of(const wire::Health& health) { own_.health = health; }
  /// The member's address refuses connections, so no other cluster has a node there.
  void refused_at(NodeId member);
  /// As OtherClusters::resolved.
  void resolved(const std::string& host, std::set<std::string> numbers);

  // -- creating a cluster, and ending a doubt (founding.cc) --

  /// The time of listening() is over.
  void end_listening();
  /// Whether initialize() could have an effect.
  bool awaits_init() const;
  /// The operator's command. `admin` is as KnownCluster::first_admin.
  std::expected<void, InitRefusal> initialize(bool is_forced, std::string admin);
  /// Whether only a forced order lets this empty node go on.
  bool is_held_by_earlier_cluster() const;
  /// The members of earlier clusters that have called this process, and their addresses.
  const std::map<NodeId, std::string>& former_peers() const { return former_peers_; }

  // -- replacing an earlier cluster (takeover.cc) --

  std::expected<void, TakeoverRefusal> take_over(const TakeoverOrder& order, Instant now);
  std::set<TakeoverLink> takeover_links() const;
  wire::Greeting greeting_on(const TakeoverLink& link) const;
  /// The host has made that connection.
  void connected(const TakeoverLink& link);
  /// The mark for clients (succession.h). It is empty while the node yields, so that no client learns the
  /// mark of a restore that was a mistake.
  std::string mark() const;

  // -- feature levels (finalization.cc) --

  /// A cluster that this node bootstraps starts at `level`, or at the highest that all its members support.
  void bootstrap_at(FeatureLevel level) { bootstrap_level_ = level; }
  /// The operator's command, at the leader of group 0. Changes nothing unless all `members` can follow.
  std::expected<void, UpgradeBlocker> begin_finalization(const raft::Configuration& members);
  /// Call between steps. Returns the configuration that group 0 is to log, once all members have confirmed.
  std::optional<raft::Configuration> continue_finalization(const raft::Raft& first);
  /// Refuses peers below `level` from now on. Call at the start with node::Node::highest_level().
  void require_level(FeatureLevel level);

  // -- what follows --

  const Membership& membership() const { return membership_; }
  std::optional<Refusal> refusal() const;
  /// For how long after its start the node listens for other clusters; none if it does not, or has stopped.
  std::optional<Duration> listening() const { return listening_; }
  /// The node listens before it serves by its own vote. Its host keeps clients waiting meanwhile.
  bool delays_serving() const;
  /// Other clusters with nodes at the addresses of this restored node's members. Their connections stay open,
  /// but nothing that they say counts.
  std::vector<Rival> rivals() const { return other_clusters_.rivals_at(vacant_addresses()); }
  bool is_from_other_cluster(Connection connection) const {
    return other_clusters_.has(connection) || takeover_callers_.contains(connection);
  }
  std::set<std::string> hosts_to_resolve() const {
    return other_clusters_.hosts_to_resolve(vacant_addresses());
  }
  /// The one that serves in this cluster's place right now.
  const std::optional<Rival>& preferred_rival() const { return preferred_; }
  /// From when it first has such a rival, or a successor's order, until initialize(), this node hears no
  /// peer, and its host refuses all requests.
  bool yields() const { return !membership_.known().yielded_to.empty(); }
  /// A restored cluster yields only while it has one voter. So it admits no other as long as the old cluster
  /// could return with a majority of the members' addresses.
  bool awaits_more_members() const;
  /// All other members, and all who call and are answered.
  AddressBook links() const;
  /// `node` is kNobody at a door.
  wire::Greeting greeting_to(NodeId node) const;
  /// Which member is reached at the node's address. What is meant for another folder of it is not to be sent.
  NodeId member_at(NodeId node) const;
  /// What the node said of itself last; null: it has never greeted.
  const wire::Greeting* greeting_of(NodeId node) const;
  /// By member, of those who are connected.
  std::map<NodeId, wire::Health> health() const;
  std::vector<Guest> guests() const;
  /// Folders that the cluster does not know, of nodes that are connected (node::GuestHeard).
  const std::vector<NodeId>& newcomers() const { return newcomers_; }

 private:
  struct Speaker {
    wire::Greeting greeting;
    std::optional<Address> place;
    NodeId node() const { return greeting.birth.from.node; }
  };

  /// The node asks the old nodes whether they serve, before it takes an order to replace them.
  struct Probe {
    std::set<std::string> addresses;
    Instant began;
    /// Those that have accepted a connection.
    std::set<std::string> reached{};
  };

  bool is_member(NodeId node) const { return membership_.known().addresses.contains(node); }
  bool may_call(const Speaker& speaker) const;
  bool has_moved(NodeId member) const;
  bool is_newcomer(const wire::Greeting& greeting) const;
  /// False unless the caller's cluster counts this empty node as a member.
  bool note_earlier_cluster(const wire::Greeting& greeting, const std::optional<Address>& place);
  /// It speaks to this very directory, and wants the same cluster.
  bool is_fellow_founder(const wire::Greeting& greeting) const;
  bool hears_a_founded_cluster() const;
  void follow_order(const wire::Greeting& greeting);
  void follow_bootstrap();
  void listen_anew();
  std::expected<void, Rebuff> hear_takeover(Connection connection, Speaker caller);
  void follow_takeover();
  std::optional<TakeoverRefusal> judge_probe() const;
  bool is_predecessor(const wire::Greeting& greeting) const;
  bool orders_to_yield(const wire::Greeting& greeting) const;
  bool is_called_by_successor() const;
  bool is_own_address(const std::string& address) const;
  ClusterRank own_rank() const;
  void compare_with_rivals();
  /// Of the members that are not connected.
  AddressBook vacant_addresses() const;
  wire::Levels own_levels() const;
  /// None if the member is not connected.
  std::optional<wire::Levels> levels_of(NodeId member) const;
  bool is_compatible(const wire::Greeting& peer) const;
  void adopt_levels();
  void choose_initial_level();

  Membership membership_;
  wire::Greeting own_;
  std::optional<std::uint64_t> given_groups_;
  FeatureLevel bootstrap_level_ = kSupportedLevel;
  bool is_taken_for_member_ = false;
  std::optional<Duration> listening_;
  std::map<NodeId, std::string> former_peers_;
  std::set<NodeId> refusing_;
  OtherClusters other_clusters_;
  std::optional<Rival> preferred_;
  /// The connections whose handshakes have a step of a takeover.
  std::map<Connection, Speaker> takeover_callers_;
  std::optional<Probe> probe_;
  std::map<Connection, Speaker> speakers_;
  /// Of each node that is connected, the one that is taken for it.
  std::map<NodeId, Connection> voices_;
  /// What that one said last; it outlasts the connection.
  std::map<NodeId, wire::Greeting> greetings_;
  std::vector<NodeId> newcomers_;
  /// All processes of others, in the order in which they were first heard.
  std::map<std::uint64_t, std::uint64_t> lives_;
  /// Those that are not heard any more.
  std::set<std::uint64_t> overtaken_;
};

}  // namespace pawl::identity
