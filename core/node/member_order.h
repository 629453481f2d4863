#pragma once
// What an operator wants of the members, by the nodes' own numbers, and who would belong to the group then.
// Whether that can be now is for Raft to say (raft::Raft::change_members).

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/raft/configuration.h"

namespace pawl::node {

enum class MemberVerb : std::uint8_t {
  Add,  ///< as a learner, which comes to vote by itself
  Remove,
  Promote,  ///< a learner votes, also where that would not come by itself
  Replace,  ///< by another member, which votes in its place
  SetAddress,
};

struct MemberOrder {
  MemberVerb verb = MemberVerb::Add;
  NodeId node;
  /// Add: which member the node is with the folder that it has (core/base/member_id.h).
  NodeId folder{};
  /// Replace: the node that votes from now on.
  NodeId successor{};
  /// Add, SetAddress: where the others find the node.
  std::string address{};
};

/// The members as the order wants them. `now` is no joint configuration and has the addresses of all. Errors,
/// for people, with what to do: the order names who is not there, nobody would be left to vote, or there
/// would be more than `nodes_max`.
std::expected<raft::Configuration, std::string> members_after(const raft::Configuration& now,
                                                              const MemberOrder& order,
                                                              std::uint64_t nodes_max = kNodesMax);

/// The nodes behind the members, ascending, each once.
std::vector<NodeId> nodes_of(const raft::Configuration& members);

}  // namespace pawl::node
