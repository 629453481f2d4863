#pragma once
// Keeps large writes out of the log, or from being forwarded, until the node's links have room for them
// (core/node/link_window.h). Small requests overtake them, except those of the same pipeline.

#include <list>
#include <map>
#include <vector>

#include "core/node/group/backlog.h"
#include "core/node/group/step_context.h"
#include "core/node/link_window.h"

namespace pawl::node {

class LargeWrites {
 public:
  /// Takes the writes that must wait out of the step's arrivals, and adds those whose turn has come. The
  /// group has a leader.
  void order(const Backlog& backlog, StepContext& ctx);
  /// Returns the waiting writes in their order.
  std::vector<Arrival> clear(StepContext& ctx);

  /// After the step's arrivals were proposed or forwarded.
  void note_admitted(const Backlog& backlog, StepContext& ctx);
  /// At the end of each step.
  void note_answered(const Backlog& backlog, StepContext& ctx);

  /// Whether the waiting writes were meant for another leadership than the present one.
  bool is_outdated(const StepContext& ctx) const;
  Instant wake_at(const StepContext& ctx) const;
  std::uint64_t count() const { return count_; }
  std::uint64_t bytes() const { return bytes_; }

 private:
  struct Write {
    Arrival arrival;
    std::uint64_t bytes = 0;
    bool is_large = false;
    Instant deadline;
  };
  struct Queue {
    std::list<Write> writes;
    /// The number of writes of each pipeline.
    std::map<ConnectionId, std::uint64_t> pipelines;
  };

  LinkWindow& window(const StepContext& ctx) const;
  void note_congestion(StepContext& ctx) const;
  bool is_behind_waiting(const Arrival& arrival) const;
  /// Returns false if the arrival goes on at once.
  bool take(Arrival& arrival, const Backlog& backlog, StepContext& ctx);
  Arrival remove(Queue& queue, std::list<Write>::iterator write);
  void send(std::uint64_t bytes, StepContext& ctx);
  void refuse_overdue(StepContext& ctx);
  void release(StepContext& ctx);

  /// By the node that has forwarded them; kNobody for those of this node's clients.
  std::map<NodeId, Queue> queues_;
  /// The leadership for which they wait.
  NodeId leader_;
  Term term_;
  std::uint64_t count_ = 0;
  std::uint64_t bytes_ = 0;
  /// No write has an earlier deadline.
  Instant next_deadline_ = kNever;
  // The bytes in flight that the windows know of.
  std::uint64_t proposed_bytes_ = 0;
  std::uint64_t forwarded_bytes_ = 0;
};

}  // namespace pawl::node
