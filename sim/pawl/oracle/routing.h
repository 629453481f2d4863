#pragma once
// Judges what a node of several groups does between its clients and its groups: who asks is answered by the
// group of its names and by no other, a listing by the first names of what all groups answered, and a lock
// whose session has another root by a refusal. It follows the requests on sequences and locks that need no
// coordinator. Whether a group answers rightly is for StoreOracle.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <vector>

#include "core/node/effects.h"
#include "sim/oracle/findings.h"

namespace pawl::sim {

class Routing {
 public:
  Routing(std::uint64_t groups, std::uint64_t listing_width, Findings& findings)
      : groups_(groups), listing_width_(listing_width), findings_(&findings) {}

  /// The node restarts, so its pending requests get no response.
  void booted(NodeId node);
  /// A client's attempt comes to the node, and is in its next step.
  void asked(NodeId node, ClientRef client, const node::Ask& ask);
  // Within a step, in this order.
  void given(GroupId group, const node::FromClient& input);
  void answered_by(GroupId group, const node::ClientReply& reply);
  void answered(const node::ClientReply& reply);
  void stepped(NodeId node);

 private:
  struct Call {
    NodeId node;
    node::Ask ask;
    /// None: all for a listing, else nobody.
    std::optional<GroupId> group;
    std::set<GroupId> asked{};
    /// In the order in which they came.
    std::vector<machine::Outcome> parts{};
    /// It seemed complete after the last step: a listing may have been on its way to one more group.
    bool is_overdue = false;
  };

  bool is_complete(const Call& call) const;
  void judge_page(const Call& call, const machine::Outcome& outcome) const;
  [[gnu::cold]] void wrong(const Call& call, std::string_view what) const;

  std::uint64_t groups_;
  std::uint64_t listing_width_;
  Findings* findings_;
  std::map<ClientRef, Call> calls_;
};

}  // namespace pawl::sim
