#pragma once
// Whether the replicas hold the same state. At fixed indices every node tells the others the digest of its
// state; who has so many against it that no majority can be on its side is not to be believed any more.

#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <vector>

#include "core/base/digest.h"
#include "core/base/ids.h"

namespace pawl::node {

/// The digest of a node's state once it had applied every entry up to `index`.
struct StateDigest {
  LogIndex index;
  Digest digest;
};

/// Another member held another state than this one when both had applied the same entries.
struct StateDiffers {
  LogIndex index;
  NodeId other;
  /// No majority can hold this node's state: it answers nothing from it any more, and must be stopped.
  bool is_outvoted = false;
};

class Agreement {
 public:
  /// Digests are compared after every `every` entries; 0: never.
  Agreement(NodeId self, std::uint64_t every) : self_(self), every_(every) {}

  bool is_due(LogIndex applied) const { return every_ != 0 && applied.value % every_ == 0; }

  /// Takes what `node` holds, this node or another member, and compares it with what is known of that index.
  /// `voters` are those of now: what others hold does not count.
  std::optional<StateDiffers> takes(NodeId node, const StateDigest& state, std::span<const NodeId> voters);

 private:
  /// What `node` said of that index; none: nothing, or it is forgotten.
  std::optional<Digest> digest_at(NodeId node, LogIndex index) const;

  NodeId self_;
  std::uint64_t every_;
  /// What each said last, in that order. Each has room of its own: nobody's words push out another's.
  std::map<NodeId, std::vector<StateDigest>> said_;
};

}  // namespace pawl::node
