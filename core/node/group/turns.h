#pragma once
// Gives optimistic transactions that have conflicted a turn on the contended keys, oldest first. During a
// turn the leader delays other writers of those keys; between two turns they all go on. Turns are hints in
// the leader's memory: losing one costs another conflict and nothing else.

#include <cstdint>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/machine/commit/span_set.h"
#include "core/node/group/step_context.h"

namespace pawl::commit {
struct Pin;
}

namespace pawl::node {

class Turns {
 public:
  /// On the leader: takes Pins, their Abandons and the writes that must wait out of the step's arrivals, and
  /// puts back the writes that may go on. `may_delay` is false when too many requests are pending.
  void order(bool may_delay, StepContext& ctx);
  /// After the step's arrivals were proposed.
  void start_turns(StepContext& ctx);
  /// Ends all turns, and returns the delayed writes.
  std::vector<Arrival> clear(StepContext& ctx);

  bool is_idle() const { return turns_.empty() && line_.empty() && delayed_.empty(); }
  Instant wake_at(const StepContext& ctx) const;
  /// Requests that wait here.
  std::uint64_t count() const { return line_.size() + delayed_.size() + untold_; }
  std::uint64_t bytes() const { return delayed_bytes_; }

 private:
  /// A transaction's age and its owner ID. The lowest goes first.
  using Rank = std::pair<std::uint64_t, std::uint64_t>;
  struct Turn {
    Rank rank;
    commit::Spans spans;
    Duration length;
    /// Until the owner has been told that its turn has begun.
    std::optional<Waiter> waiter;
    /// Of the wait in line, then of the wait for earlier writes, then of the turn itself.
    Instant deadline;
    /// The entries up to here may still change the keys.
    LogIndex after{};
  };

  /// The partition keys of one node's delayed writes, which keep later requests of their pipelines behind
  /// them.
  struct DelayedOrder {
    std::map<ConnectionId, commit::SpanSet> by_connection;
    commit::SpanSet all;
  };

  void join_line(const commit::Pin& pin, const Waiter& waiter, StepContext& ctx);
  void end_turn(std::uint64_t owner, StepContext& ctx);
  /// Adds the write to the step's arrivals, or delays it, or answers it.
  void route(Arrival arrival, bool may_delay, StepContext& ctx);
  bool must_wait(const commit::Spans& written, std::uint64_t owner) const;
  bool is_behind_delayed(const Arrival& arrival, const commit::Spans& order) const;
  std::uint64_t count_spans() const;
  void retry_delayed(StepContext& ctx);
  static bool is_ready(const Turn& turn, const StepContext& ctx);

  /// By owner. Their spans do not overlap.
  std::map<std::uint64_t, Turn> turns_;
  commit::SpanSet reserved_;
  std::uint64_t untold_ = 0;
  std::map<Rank, Turn> line_;
  std::vector<Arrival> delayed_;
  commit::SpanSet delayed_writes_;
  std::map<NodeId, DelayedOrder> delayed_order_;
  std::uint64_t delayed_bytes_ = 0;
  /// Since the delayed writes and the line were last looked at.
  bool has_turn_ended_ = false;
  bool has_line_changed_ = false;
};

}  // namespace pawl::node
