#pragma once
// What a data folder knows of its node's cluster: the file DIR/members, text that people can read.
//
//   self { node: 2 number: 8412... }      this folder, made once
//   record { stage: ... members { ... } } the cluster's birth (core/birth), as far as it has come
//   members: "1=127.0.0.1:7001" ...       where the members are reached
//   # check 9f...                         over all of the above

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/birth/birth.h"
#include "real/base/address.h"

namespace pawl::real {

using AddressBook = std::map<NodeId, Address>;

struct KnownCluster {
  birth::Incarnation self;
  birth::Record record;
  /// Of all members and of this node.
  AddressBook addresses;
  /// What `--members` said last, and what the log said last. Only what one of them says anew changes
  /// `addresses`: a start with last year's command line takes nothing back.
  AddressBook given;
  AddressBook told;
  /// Whom a new folder asks for its cluster; empty once it knows one.
  std::vector<Address> join;
  /// The newest entry as of which this folder is known to be a member; 0: by the founding, or not yet.
  LogIndex named_at;
  bool is_removed = false;
  /// Of the cluster; before that is born, of the one that this folder would found.
  std::uint64_t groups = 1;
  bool operator==(const KnownCluster&) const = default;
};

/// 32 hexadecimal digits made of the random numbers of a cluster's first folders, so that no two clusters
/// have the same. Empty while the birth is not settled.
std::string cluster_name(const birth::Record& record);

std::string write_members_file(const KnownCluster& known);
/// None if the text is not what write_members_file made.
std::optional<KnownCluster> read_members_file(const std::string& text);

}  // namespace pawl::real
