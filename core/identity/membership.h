#pragma once
// Who the members of this node's cluster are, and what they mean for it: by its birth, by what others tell,
// and from then on by the log. A value: whenever known() has changed it must be durable before anything is
// said.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "core/birth/birth.h"
#include "core/identity/known_cluster.h"
#include "core/raft/memberships.h"

namespace pawl::identity {

/// 32 hexadecimal digits that no other cluster has; empty until its first members are settled.
std::string cluster_name(const birth::Record& record);
bool is_cluster_name(std::string_view text);
Ancestry ancestry_of(const KnownCluster& known);

/// When an empty node starts a new cluster. Until then it is held, but still joins one that others have
/// started.
enum class Bootstrap : std::uint8_t {
  Allowed,         ///< at once, even if an earlier cluster calls
  AfterListening,  ///< once it has listened for an earlier cluster, and none has called
  AfterInit,       ///< the same, but only on an operator's order
};

class Membership {
 public:
  /// A single node bootstraps at once, unless the bootstrap is held. `listens_at` is the node's --peer.
  explicit Membership(KnownCluster known, Bootstrap bootstrap = Bootstrap::Allowed, Address listens_at = {});

  const KnownCluster& known() const { return known_; }
  const birth::Birth& birth() const { return birth_; }
  /// Those with whom no cluster can be founded, for they want another number of groups: that number.
  const std::map<NodeId, std::uint64_t>& other_groups() const { return other_groups_; }

  /// Whether there is a log to speak of: only then does anybody vote and serve.
  bool has_begun() const { return identity::has_begun(known_.record); }
  bool is_guest() const { return known_.record.stage == birth::Stage::Guest; }
  /// Whether this new folder still looks for a cluster.
  bool is_joining() const { return !known_.join.empty(); }
  /// Whether the node belongs to no cluster yet, and was told with whom to start one.
  bool could_found() const { return !is_joining() && !is_settled(known_.record); }
  /// Whether the node would start a new cluster, and may not yet.
  bool is_held() const;
  bool lacks_order() const { return bootstrap_ == Bootstrap::AfterInit && order_ == birth::Order::None; }
  birth::Order order() const { return order_; }
  /// Whether others have begun a cluster, and this folder cannot follow them: it may be a copy from the time
  /// of the birth, and another folder of that time may be lost.
  bool is_left_behind() const;
  /// Whether this node began alone and still is.
  bool is_alone() const;
  /// Whether the cluster has counted this folder among its members; it may have removed it since.
  bool was_member() const;
  /// Whether `record` is of this very cluster.
  bool is_kin(const birth::Record& record) const;
  /// Whether it is of another one for certain. Of a new folder neither is true.
  bool is_foreign(const birth::Record& record) const;

  /// With whom the cluster began. A node that takes part in a birth is none of them before that is done.
  raft::Configuration founders() const;
  /// Which member a node is with this folder (core/base/member_id.h).
  NodeId member_of(birth::Incarnation folder) const;
  NodeId own_member() const { return member_of(known_.self); }
  /// Who belongs to the cluster for certain, as far as this node knows, with the addresses of all.
  raft::MembersSince told_to_others() const;
  /// As of which entry it knows that.
  LogIndex knows_since() const { return settled_.since; }

  /// What another member says, whose cluster has or is to have so many groups.
  void hear(const birth::Word& word, std::uint64_t groups);
  /// A node of a cluster with this record answers who looks for one. False if that cluster has not begun.
  bool join(const birth::Record& record, const raft::MembersSince& members, std::uint64_t groups);
  /// This node's log names other members now: the newest ones, and those that are committed.
  void follow(const raft::Configuration& newest, raft::MembersSince settled);
  /// Another node of the cluster says who belongs to it for certain.
  void hear_members(const raft::MembersSince& told);
  void end_listening();
  /// A forced order stays forced.
  void take_order(birth::Order order, std::string admin);
  void set_earlier_cluster(std::string name) { known_.earlier_cluster = std::move(name); }
  void set_yielded_to(std::string name) { known_.yielded_to = std::move(name); }
  void set_replaced_by(std::string name) { known_.replaced_by = std::move(name); }
  void merge_succession(const Succession& news) { known_.succession.merge(news); }
  void set_first_admin(std::string name) { known_.first_admin = std::move(name); }
  void set_source(std::string name) { known_.source = std::move(name); }
  void raise_level(FeatureLevel level) { known_.level = std::max(known_.level, level); }

 private:
  void settle();
  bool has_heard_of_a_cluster() const;
  void learn_groups();
  std::optional<AddressBook> addresses_with_self(const raft::MembersSince& told) const;
  void look_for_self(const raft::MembersSince& settled);

  KnownCluster known_;
  Bootstrap bootstrap_;
  Address listens_at_;
  bool has_listened_ = false;
  birth::Order order_ = birth::Order::None;
  birth::Birth birth_;
  raft::MembersSince settled_;
  /// With the last word of each that the birth has heard.
  std::map<NodeId, std::uint64_t> told_groups_;
  std::map<NodeId, std::uint64_t> other_groups_;
  bool has_heard_of_a_beginning_ = false;
};

}  // namespace pawl::identity
