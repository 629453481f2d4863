#pragma once
// What a running node does about damage that its scrubber finds: it tells the others, serves on, and retires
// when its leader can do without it (sparing.h). Then its folder is renewed (renewal.h).

#include <optional>
#include <string>

#include "real/healing/sparing.h"
#include "real/host/host.h"
#include "real/peers/peers.h"

namespace pawl::real {

class Healer final : public TurnHook {
 public:
  Healer(Host& host, Peers& peers) : host_(host), peers_(peers) {}

  /// What is damaged now; empty: nothing that a new folder is to heal.
  void take(std::string damage) { damage_ = std::move(damage); }
  /// The damage for which the node retired, if it did.
  const std::optional<std::string>& left_for() const { return left_for_; }

  void before_step() override {}
  void after_step(Instant now) override;
  bool is_drained() const override { return true; }

 private:
  NodeId choose(Instant now);

  Host& host_;
  Peers& peers_;
  Sparing sparing_;
  std::string damage_;
  std::optional<std::string> left_for_;
  Instant look_at_;
  /// At the last look: who lacks that is too far behind to be counted on.
  LogIndex committed_;
  /// Since when this node leads without a break; kNever: it does not.
  Instant leads_since_ = kNever;
};

}  // namespace pawl::real
