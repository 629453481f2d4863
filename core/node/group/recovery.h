#pragma once
// Runs the inquiry (inquiry.h) that a member with a restored data directory must complete before it takes
// part in Raft, and answers the inquiries of others.

#include <optional>
#include <vector>

#include "core/node/group/inquiry.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class Recovery {
 public:
  explicit Recovery(const Options& options)
      : inquiry_(options.life, options.stored_nodes), is_copy_(options.is_copy) {}

  void on_peer_seen(NodeId peer, const StepContext& ctx);
  void on_message(const HowFar& message, NodeId from, StepContext& ctx);
  /// Asks the members that have not responded, or rejoins once all have. Call while Raft is silent.
  void advance(Choices& choices, StepContext& ctx);
  Instant retry_at() const { return retry_at_; }
  /// Whether it waits because a majority of the voters are copies.
  bool awaits_operator() const { return !copies_.empty(); }
  void confirm_copy() { is_copy_ = false; }

 private:
  Inquiry inquiry_;
  /// As Options::is_copy, until an operator has confirmed the copy.
  bool is_copy_;
  /// The members named in the last FolderInQuestion event.
  std::optional<std::vector<NodeId>> awaited_;
  std::vector<NodeId> copies_;
  Instant retry_at_;
};

}  // namespace pawl::node
