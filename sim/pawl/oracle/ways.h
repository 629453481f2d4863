#pragma once
// Judges that a client of several groups keeps the way to each: who was served at once by a node asks there
// again for a name of the same group, whatever it was told of other groups in between.

#include <map>
#include <optional>

#include "core/base/ids.h"

namespace pawl::sim {

class Ways {
 public:
  /// A node has said how many groups there are.
  void learn_of_groups() { knows_groups_ = true; }
  /// A call begins; none: its names are of several groups, and the client may take it for any.
  void begin(std::optional<GroupId> group) {
    if (!group) served_.clear();
    group_ = group;
    first_ = kNobody;
  }
  /// An attempt of it goes to that node. False: it should have gone to another.
  bool goes_to(NodeId node) {
    if (!group_ || first_ != kNobody) return true;
    first_ = node;
    const auto known = served_.extract(*group_);
    return known.empty() || known.mapped() == node;
  }
  /// The first attempt was the only one, and has succeeded.
  void served_at_once() {
    if (group_ && knows_groups_) served_[*group_] = first_;
  }
  /// A connection broke.
  void forget() { served_.clear(); }

 private:
  bool knows_groups_ = false;
  std::optional<GroupId> group_;
  NodeId first_;
  std::map<GroupId, NodeId> served_;
};

}  // namespace pawl::sim
