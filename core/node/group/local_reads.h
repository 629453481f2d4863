#pragma once
// Reads that a follower answers from its own state (core/node/read_round.h). The reads of one step share a
// read index. Whatever goes wrong, a read goes to the leader instead, so it has only one attempt here.

#include <cstdint>
#include <list>
#include <vector>

#include "core/node/group/backlog.h"
#include "core/node/group/query_responder.h"
#include "core/node/group/step_context.h"

namespace pawl::node {

/// A watch's poll, or the first or a later read of a transaction.
bool may_need_recent_history(const Arrival& arrival);

class LocalReads {
 public:
  struct Load {
    std::uint64_t count = 0;
    std::uint64_t bytes = 0;
  };

  /// Takes the arrivals that may be stale. They need no leader.
  void take_stale(const Backlog& backlog, StepContext& ctx);
  /// On a follower: takes the arrivals that it can answer, and asks the leader for their index.
  void take(const Backlog& backlog, StepContext& ctx);
  void on_response(const IndexResponse& response, NodeId from, const StepContext& ctx);
  /// Call after the step's inputs, so that the entries that came with a response count.
  void learn_commit(StepContext& ctx) const;
  /// Call after the step's entries are applied.
  void serve(QueryResponder& queries, StepContext& ctx);

  Instant wake_at(const StepContext& ctx) const;
  Load load() const { return load_; }

 private:
  struct Batch {
    std::vector<Arrival> reads{};
    /// Those before it are done.
    std::size_t next = 0;
    /// Of the request; 0 for stale reads.
    std::uint64_t id = 0;
    NodeId leader{};
    Term term{};
    /// When the reads go to the leader instead.
    Instant deadline = kNever;
    /// Zero until the response has come, with the leader's time.
    LogIndex index{};
    ClusterTime time{};
    Instant answered_at{};

    bool is_stale() const { return id == 0; }
    bool is_ready(const StepContext& ctx) const {
      return (is_stale() || index > LogIndex{}) && ctx.has_applied(index);
    }
  };

  static bool has_room(const Backlog& backlog, const Arrival& arrival, const StepContext& ctx);
  void add(Arrival&& arrival, Batch& batch);
  /// False if the step has no more work to spare.
  bool answer(Batch& batch, QueryResponder& queries, StepContext& ctx);
  ClusterTime time_for(const Batch& batch, const StepContext& ctx);
  void give_up(Arrival& read, StepContext& ctx);

  /// In the order of their requests.
  std::list<Batch> batches_;
  Load load_;
  std::uint64_t last_id_ = 0;
  /// The highest index that the leader of `known_term_` has given.
  LogIndex known_index_;
  Term known_term_;
  NodeId known_leader_;
  Term latest_read_term_;
  ClusterTime latest_read_time_;
};

}  // namespace pawl::node
