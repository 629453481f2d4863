#pragma once
// The nodes of other clusters that call a restored node. Such a cluster may have the same names as the
// restored one, so only one of the two may serve.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/base/strong_id.h"
#include "core/raft/memberships.h"
#include "core/wire/frame.h"

namespace pawl::identity {

/// One that another node has opened. A later one has a higher number.
using Connection = StrongId<struct ConnectionTag>;

bool has_one_voter(const raft::Configuration& members);

/// What decides which of two clusters serves. Each side learns the other's from its handshakes.
struct ClusterRank {
  std::string name;
  /// As KnownCluster::source.
  std::string source;
  bool votes_alone = false;
};

/// Of two different clusters, at most one yields to the other. Only a restored one with a single voter does.
bool yields_to(const ClusterRank& own, const ClusterRank& other);

/// Another cluster, as far as its nodes run at the addresses of this cluster's members.
struct Rival {
  ClusterRank rank;
  /// Ascending.
  std::vector<NodeId> nodes;
  /// Whether those nodes can serve any group, by the newest membership that one of them knows.
  bool has_quorum = false;
};

class OtherClusters {
 public:
  /// `place` is the address that the node gives for itself, and `origin` the host from which it calls.
  void greeted(Connection connection, const wire::Greeting& greeting, Address place, std::string origin);
  /// False if it was not one of theirs.
  bool ended(Connection connection);
  bool has(Connection connection) const { return callers_.contains(connection); }

  /// Two clusters may spell one address differently. These hosts must be resolved to find that out.
  std::set<std::string> hosts_to_resolve(const AddressBook& addresses) const;
  /// `numbers` are the host's IP addresses as text.
  void resolved(const std::string& host, std::set<std::string> numbers);

  /// Those with a node at one of the addresses, by name.
  std::vector<Rival> rivals_at(const AddressBook& addresses) const;

 private:
  struct Caller {
    /// kNobody for a node with a new data directory, which has no vote.
    NodeId node;
    Address place;
    std::string origin;
    ClusterRank rank;
    raft::MembersSince members;
    std::uint64_t groups = 1;
  };

  bool is_at(const Caller& caller, const Address& address) const;

  std::map<Connection, Caller> callers_;
  std::map<std::string, std::set<std::string>> numbers_;
};

}  // namespace pawl::identity
