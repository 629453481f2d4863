#pragma once
// When the node is given what clients ask. While a leader's last batch is on its way to a quorum, or one
// write is being synced and another waits behind it, a further one would be durable little sooner than if it
// joined the one that comes next: asks wait, and one entry, one message and one sync serve them all. A disk
// that hangs, or members that are far away, hold nobody for longer than kHoldMax.
//
// With several groups every node syncs for every leader, so batches are dearer. Behind a large one asks wait
// longer, and then a moment for its clients to come back: two halves that take turns become one.

#include <algorithm>
#include <deque>

#include "core/base/ids.h"
#include "core/base/time.h"

namespace pawl::real {

class Pacing {
 public:
  static constexpr Duration kHoldMax = milliseconds(2);
  /// The work on so many outweighs a sync and its messages, and is better done while the last ones are away.
  static constexpr std::size_t kManyAsks = 192;
  static constexpr std::size_t kLargeBatch = 64;
  static constexpr Duration kHoldBehindLargeMax = milliseconds(5);
  /// And never more than a quarter of the time that the batch took.
  static constexpr Duration kReturnMax = milliseconds(1);

  /// Several groups make so many entries of a batch, each with work of its own.
  explicit Pacing(std::size_t groups = 1) : many_asks_(kManyAsks * std::min<std::size_t>(groups, 4)) {}

  /// A write that somebody waits for went to the disk, or came back from it.
  void writes(PersistSeq seq) { under_way_.push_back(seq); }
  void persisted(PersistSeq seq) {
    while (!under_way_.empty() && under_way_.front() <= seq) under_way_.pop_front();
  }
  /// The node was given asks, and now its log ends at `last`.
  void proposed(LogIndex last) { proposed_ = last; }
  /// Where there is no one log, the last change of a batch stands for it until it is answered.
  void asked(ClientRef last_change) {
    awaited_ = last_change;
    ++batch_;
  }
  void answered(ClientRef client, Instant now) {
    if (client != awaited_) return;
    awaited_ = {};
    if (batch_ < kLargeBatch) return;
    expected_ = std::min(held_ + batch_, many_asks_);
    expected_until_ = now + std::min(Duration{(now - batch_at_).ns / 4}, kReturnMax);
  }
  /// After each step.
  void committed(LogIndex commit, bool leads) {
    if (commit >= proposed_ || !leads) proposed_ = {};
    if (!is_busy() && hold_until_ != expected_until_) hold_until_ = kNever;
  }

  /// Whether what clients ask now should wait. Asked while there is something that could wait: `asks`.
  bool should_hold(Instant now, std::size_t asks) {
    held_ = asks;
    const bool awaits_clients = asks < expected_ && now < expected_until_;
    if (awaits_clients) hold_until_ = expected_until_;
    if (hold_until_ == kNever) hold_until_ = now + (batch_ < kLargeBatch ? kHoldMax : kHoldBehindLargeMax);
    const bool pays = awaits_clients || is_disk_behind() || (is_busy() && asks < many_asks_);
    if (pays && now < hold_until_) return true;
    hold_until_ = kNever;
    held_ = batch_ = expected_ = 0;
    batch_at_ = now;
    return false;
  }
  bool is_holding() const { return hold_until_ != kNever; }
  /// kNever if it is not holding.
  Instant hold_until() const { return hold_until_; }

 private:
  static constexpr std::size_t kWritesAhead = 2;

  bool is_disk_behind() const { return under_way_.size() >= kWritesAhead; }
  bool is_busy() const { return is_disk_behind() || proposed_ > LogIndex{} || awaited_ != ClientRef{}; }

  std::size_t many_asks_;
  std::deque<PersistSeq> under_way_;
  ClientRef awaited_;
  /// The changes of the last batch, when it left, and the asks that have waited since.
  std::size_t batch_ = 0;
  Instant batch_at_;
  std::size_t held_ = 0;
  /// So many asks there will be when its clients are back.
  std::size_t expected_ = 0;
  Instant expected_until_;
  /// 0: all is committed.
  LogIndex proposed_;
  Instant hold_until_ = kNever;
};

}  // namespace pawl::real
