#pragma once
// Who the members of this node's cluster are, and what they mean for it. After the first start its folder is
// the authority (members_file.h), and from then on the log. `--members` tells a new folder whom to found a
// cluster with,
// `--join` whom to ask for one that there is; later they only say where a member has moved to, never who
// votes.

#include <expected>
#include <optional>
#include <string>
#include <utility>

#include "core/base/ids.h"
#include "core/birth/birth.h"
#include "core/raft/memberships.h"
#include "real/base/failure.h"
#include "real/disk/folder.h"
#include "real/disk/members_file.h"
#include "real/options/config.h"

namespace pawl::real {

class Membership {
 public:
  /// Reads the folder's file, or begins it if the folder is new; a node that was given no members is a
  /// cluster of its own. `folder` must outlive this. Errors: kExitData if the file is missing or damaged, the
  /// flags contradict the folder, or the cluster removed this node; kExitCannotCreate, kExitDisk if it cannot
  /// be written.
  static std::expected<Membership, Failure> open(const Folder& folder, const Config& config);

  /// Where the others reach the node whose folder is at `path`, as far as a file there says so.
  static std::optional<Address> known_address(const std::string& path);

  /// Whether the cluster is born and every member knows it: only then do its founders vote and serve.
  bool is_open() const { return birth_.is_open(); }
  /// All members with their addresses, this node among them.
  const AddressBook& addresses() const { return known_.addresses; }
  /// With whom the cluster began. A node that takes part in a birth is none of them before that is done.
  raft::Configuration configuration() const;
  /// Which member a node is with this folder (core/base/member_id.h).
  NodeId member_of(birth::Incarnation folder) const;
  NodeId own_member() const { return member_of(known_.self); }

  /// How many the cluster has; until it is born, how many this folder would found it with.
  std::uint64_t groups() const { return known_.groups; }

  /// What another member says, whose cluster has or is to have so many groups, with what comes of it made
  /// durable. True if this node has news to tell.
  std::expected<bool, Failure> hear(const birth::Word& word, std::uint64_t groups);
  birth::Word word_to(NodeId node) const { return birth_.word_to(node); }

  /// Whether there is a log to speak of: the cluster has begun.
  bool has_begun() const { return is_open() || is_guest(); }
  /// How the birth stands, for people; empty when it is done.
  std::string waiting_text() const;
  bool is_guest() const { return birth_.record().stage == birth::Stage::Guest; }

  /// Whether this new folder still looks for a cluster, and whom it asks.
  bool is_joining() const { return !known_.join.empty(); }
  const std::vector<Address>& doors() const { return known_.join; }
  /// A node of a cluster with this record answers who looks for one. False if that cluster has not begun.
  std::expected<bool, Failure> join(const birth::Record& record, const raft::MembersSince& members,
                                    std::uint64_t groups);
  /// Whether `record` is of this very cluster.
  bool is_kin(const birth::Record& record) const;
  /// Whether it is of another one for certain. Of a new folder neither is true.
  bool is_foreign(const birth::Record& record) const;
  /// Whether this node began alone and still is.
  bool is_alone() const {
    return birth_.record().members == std::vector{known_.self} && addresses().size() == 1;
  }
  const birth::Record& record() const { return birth_.record(); }
  birth::Incarnation own_folder() const { return known_.self; }

  /// Whether the cluster has counted this folder among its members; it may have removed it since.
  bool was_member() const;
  bool is_removed() const { return known_.is_removed; }
  std::string removed_text() const;
  /// Who belongs to the cluster for certain, as far as this node knows, with the addresses of all.
  raft::MembersSince told_to_others() const;
  /// As of which entry it knows that.
  LogIndex knows_since() const { return settled_.since; }

  /// This node's log names other members now: the newest ones, and those that are committed.
  std::expected<void, Failure> follow(const raft::Configuration& newest, raft::MembersSince settled);
  /// Another node of the cluster says who belongs to it for certain.
  std::expected<void, Failure> hear_members(const raft::MembersSince& told);

  /// Makes the file say what is known, whatever it says now. Error: kExitCannotCreate.
  std::expected<void, Failure> write();

 private:
  Membership(const Folder& folder, birth::Birth birth, KnownCluster known)
      : folder_(&folder), birth_(std::move(birth)), known_(std::move(known)) {}

  std::expected<bool, Failure> settle();
  void learn_groups();
  std::expected<bool, Failure> check_groups(bool result) const;
  std::expected<void, Failure> adopt(KnownCluster next);
  std::optional<AddressBook> addresses_with_self(const raft::MembersSince& told) const;
  void look_for_removal(const raft::MembersSince& settled, KnownCluster& next) const;

  const Folder* folder_;
  birth::Birth birth_;
  KnownCluster known_;
  raft::MembersSince settled_;
  /// With the last word of each that the birth has heard, and of those with whom it cannot be.
  std::map<NodeId, std::uint64_t> told_groups_;
  std::map<NodeId, std::uint64_t> other_groups_;
  /// By the command line.
  std::optional<std::uint64_t> given_groups_;
};

}  // namespace pawl::real
