#pragma once
// What a running node does about damage that its scrubber finds: it tells the others, serves on, and retires
// when its leader can do without it (sparing.h). Then its folder is renewed (renewal.h).

#include <functional>
#include <optional>
#include <string>

#include "real/disk/scrubber.h"
#include "real/healing/sparing.h"
#include "real/host/host.h"
#include "real/peers/peers.h"

namespace pawl::real {

class Healer final : public TurnHook {
 public:
  /// `retire` makes the node end as it does at a SIGTERM.
  Healer(const Host& host, Peers& peers, std::function<void()> retire)
      : host_(host), peers_(peers), retire_(std::move(retire)) {}

  /// What is damaged now; `damage.what` is empty if there is nothing that a new folder is to heal.
  void take(Scrubber::Found damage) { damage_ = std::move(damage); }
  /// The damage for which the node retired, if it did.
  const std::optional<std::string>& left_for() const { return left_for_; }

  void before_step() override {}
  void after_step(Instant now) override;
  bool is_drained() const override { return true; }

 private:
  NodeId choose(Instant now, const wire::Health& own);

  const Host& host_;
  Peers& peers_;
  std::function<void()> retire_;
  Sparing sparing_;
  Scrubber::Found damage_;
  std::optional<std::string> left_for_;
  Instant look_at_;
  /// At the last look: who lacks that is too far behind to be counted on.
  LogIndex committed_;
  /// Since when this node leads without a break; kNever: it does not.
  Instant leads_since_ = kNever;
};

}  // namespace pawl::real
