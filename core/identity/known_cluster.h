#pragma once
// What a data folder knows of its node's cluster. A host keeps it durable, and says nothing that rests on a
// change of it before that change is.

#include <cstdint>
#include <string>
#include <vector>

#include "core/base/address.h"
#include "core/base/feature_level.h"
#include "core/base/ids.h"
#include "core/birth/birth.h"
#include "core/identity/succession.h"

namespace pawl::identity {

struct KnownCluster {
  birth::Incarnation self;
  birth::Record record;
  /// Of all members and of this node.
  AddressBook addresses;
  /// What `--members` said last, and what the log said last. Only what one of them says anew changes
  /// `addresses`: a start with last year's command line takes nothing back. `given` is empty until the first
  /// start of a restored node, whose command line is older than the members that the restore was given.
  AddressBook given;
  AddressBook told;
  /// Whom a new folder asks for its cluster; empty once it knows one.
  std::vector<Address> join;
  /// The newest entry as of which this folder is known to be a member; 0: by the founding, or not yet.
  LogIndex named_at;
  bool is_removed = false;
  /// Of the cluster; before that is born, of the one that this folder would found.
  std::uint64_t groups = 1;
  /// A binary that does not support this level must not open the data directory.
  FeatureLevel level = kOldestLevel;
  /// The cluster_name() of the cluster from which this one was restored or recovered; otherwise empty.
  std::string source{};
  /// The name of a cluster that called this empty directory as a member. It counts until the record is
  /// settled.
  std::string earlier_cluster{};
  /// The name of the cluster to which this node yields; empty if it may serve.
  std::string yielded_to{};
  /// The same name if that cluster is a successor which has taken over; otherwise empty.
  std::string replaced_by{};
  /// The user whom `pawl init` made the administrator; empty if the cluster began without access control.
  std::string first_admin{};
  Succession succession{};
  bool operator==(const KnownCluster&) const = default;
};

/// Whether it is settled with whom the cluster began: then no flag changes its members.
inline bool is_settled(const birth::Record& record) { return record.stage >= birth::Stage::Born; }

/// Whether there is a log to speak of.
inline bool has_begun(const birth::Record& record) { return record.stage >= birth::Stage::Open; }

/// Both ascending.
inline std::vector<NodeId> founders_of(const birth::Record& record) {
  std::vector<NodeId> nodes;
  nodes.reserve(record.members.size());
  for (const birth::Incarnation& founder : record.members) nodes.push_back(founder.node);
  return nodes;
}
inline std::vector<NodeId> nodes_in(const AddressBook& addresses) {
  std::vector<NodeId> nodes;
  for (const auto& [node, address] : addresses) nodes.push_back(node);
  return nodes;
}

/// What somebody says and did not say `before` is news, and holds from now on.
inline void take_news(const AddressBook& said, AddressBook& before, AddressBook& addresses) {
  for (const auto& [node, address] : said) {
    const auto last = before.find(node);
    if (last == before.end() || last->second != address) addresses[node] = address;
    before[node] = address;
  }
}

}  // namespace pawl::identity
