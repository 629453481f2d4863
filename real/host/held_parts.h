#pragma once
// When the last part of a large state reaches the node. With that part the state must become durable, and the
// groups of a node share one sync: all of them would wait until megabytes of rows are flushed. So the part
// waits instead, while those before it are flushed beside the log. The parts of other states wait with it, or
// they would pile up anew. To the core it is as if the network had been slow.

#include <cstdint>
#include <map>
#include <utility>
#include <variant>
#include <vector>

#include "core/node/effects.h"

namespace pawl::real {

class HeldParts {
 public:
  /// Fewer are flushed in a moment.
  static constexpr std::uint64_t kPartsOfLargeState = 16;

  /// Takes what must wait out of what came for a node with so many groups. True: a flush of the rows is to
  /// begin, and flushed() to be called when it is over.
  [[nodiscard]] bool take_from(node::FromPeer& input, std::uint64_t groups) {
    const bool was_flushing = !held_.empty();
    GroupId group = kFirstGroup;
    auto kept = input.messages.begin();
    for (node::PeerMessage& message : input.messages) {
      if (const auto* about = std::get_if<node::About>(&message)) group = about->group;
      if (group.value < groups && must_wait(message)) {
        // A leader sends the next when it has the answer to this one; until then, copies.
        held_.insert_or_assign({input.from, group}, std::move(message));
        continue;
      }
      if (&*kept != &message) *kept = std::move(message);
      ++kept;
    }
    input.messages.erase(kept, input.messages.end());
    return !was_flushing && !held_.empty();
  }

  /// All that waited.
  std::vector<node::FromPeer> flushed() {
    std::vector<node::FromPeer> inputs;
    for (auto& [whose, part] : std::exchange(held_, {}))
      inputs.push_back({whose.first, {node::About{whose.second}, std::move(part)}});
    return inputs;
  }

 private:
  bool must_wait(const node::PeerMessage& message) const {
    const auto* part = std::get_if<raft::SnapshotRequest>(std::get_if<raft::Message>(&message));
    if (part == nullptr) return false;
    return !held_.empty() || (part->is_final && part->part >= kPartsOfLargeState);
  }

  std::map<std::pair<NodeId, GroupId>, node::PeerMessage> held_;
};

}  // namespace pawl::real
