#pragma once
// The nodes of the cluster from which this one was restored, as far as they call at this node. Both clusters
// have the same names, so only one may serve: the source, because it has lost no write.

#include <cstdint>
#include <map>
#include <vector>

#include "core/base/address.h"
#include "core/base/strong_id.h"
#include "core/raft/memberships.h"
#include "core/wire/frame.h"

namespace pawl::identity {

/// One that another node has opened. A later one has a higher number.
using Connection = StrongId<struct ConnectionTag>;

class SourceNodes {
 public:
  void greeted(Connection connection, const wire::Greeting& greeting, Address place);
  /// False if it was not one of theirs.
  bool ended(Connection connection) { return callers_.erase(connection) != 0; }
  bool has(Connection connection) const { return callers_.contains(connection); }

  /// Those at one of the addresses, ascending.
  std::vector<NodeId> nodes_at(const AddressBook& addresses) const;
  /// Whether those nodes can serve any group, by the newest membership that one of them knows.
  bool hold_a_quorum(const AddressBook& addresses) const;

 private:
  struct Caller {
    NodeId node;
    Address place;
    raft::MembersSince members;
    std::uint64_t groups = 1;
  };

  std::map<Connection, Caller> callers_;
};

}  // namespace pawl::identity
