#pragma once
// Exchanges state digests with the voters and retires a replica that differs from the majority.

#include "core/node/group/agreement.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

class DivergenceDetector {
 public:
  explicit DivergenceDetector(const Options& options) : agreement_(options.raft.self, options.digest_every) {}

  /// Publishes the local digest if one is due at the applied index.
  void on_applied(Lifecycle& lifecycle, StepContext& ctx);
  void compare(NodeId node, const StateDigest& state, Lifecycle& lifecycle, StepContext& ctx);

 private:
  Agreement agreement_;
};

}  // namespace pawl::node
