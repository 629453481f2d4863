#pragma once
// One start of one machine at a site: a process as `pawld` is one, from its command line to its end. It runs
// core/identity as real/peers does, and a node from the moment at which its cluster has begun.

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>
#include <vector>

#include "core/identity/acquaintances.h"
#include "core/node/node.h"
#include "sim/pawl/site/operator.h"
#include "sim/pawl/site/wires.h"

namespace pawl::sim {

struct Site;

class Machine {
 public:
  Machine(const Boot<Site>& boot, Choices& choices);

  Effects<Site> step(Now now, std::vector<Input<Site>>&& inputs, Choices& choices);

  const Start& start() const { return start_; }
  /// The highest feature level that the process supports.
  FeatureLevel version() const { return version_; }
  /// Null: no process runs, or its cluster has not begun.
  const identity::Membership* membership() const { return others_ ? &others_->membership() : nullptr; }
  const node::Node* node() const { return node_ ? &*node_ : nullptr; }
  bool is_spare() const { return sim::is_spare(*plan_, host_); }
  /// Whether this process has taken `pawl init` from the operator.
  bool was_ordered() const { return was_ordered_; }
  /// Why it did not start, or go on.
  std::optional<identity::Refusal> refusal() const { return refusal_; }
  std::optional<Exit> exit() const;

 private:
  bool is_left_behind() const;
  void draw_version(const Boot<Site>& boot, Choices& choices);
  void time_listening(Instant now);
  void initialize(Instant now);
  void finalize_upgrade(Instant now);
  void take(Input<Site>&& input, Instant now, Effects<Site>& effects);
  void begin(Now now, Choices& choices);
  node::NodeEffects step_node(Now now, Choices& choices);
  void write(node::NodeWrite&& wanted, Effects<Site>& effects);

  const PlainPlan* plan_;
  HostId host_;
  Start start_;
  Instant looked_at_ = kNever;
  bool is_stopped_ = false;
  FeatureLevel version_ = kSupportedLevel;
  /// From then on the operator asks this process to finalize the upgrade.
  Instant finalize_at_ = kNever;
  std::optional<identity::Refusal> refusal_;
  std::optional<identity::Acquaintances> others_;
  Instant listens_until_ = kNever;
  Instant init_at_ = kNever;
  bool was_ordered_ = false;
  Incoming incoming_;
  Outgoing outgoing_;

  /// What the folder knows, or is about to.
  std::optional<identity::KnownCluster> kept_;
  std::uint64_t last_write_ = 0;
  /// A real host does nothing while it writes that: the write that it waits for, what has come meanwhile, and
  /// what is said after it.
  std::uint64_t awaited_write_ = 0;
  std::vector<Input<Site>> unread_;
  std::vector<Addressed> unsent_;

  node::Options options_;
  std::vector<node::Boot> boots_;
  std::optional<node::Node> node_;
  std::vector<node::Input> inputs_;
  Instant node_wakes_at_{};
  std::deque<std::pair<std::uint64_t, PersistSeq>> writes_;
  RowsUnderWay rows_;
  /// The newest members, and the committed ones, as `others_` were told them.
  std::pair<raft::Configuration, raft::Configuration> followed_;
  bool has_followed_ = true;
};

}  // namespace pawl::sim
