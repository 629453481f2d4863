#pragma once
// The requests of a host's clients, from their arrival to their response. Belongs to the loop's thread.

#include <functional>
#include <optional>
#include <vector>

#include "real/host/inbox.h"
#include "real/host/meter.h"
#include "real/host/pacing.h"
#include "real/host/request_tracer.h"
#include "real/host/waiters.h"

namespace pawl::real {

class ClientRequests final : private Asker {
 public:
  /// Adds what a submission's callback is told apart from the outcome.
  using Describe = std::function<Answered(machine::Outcome&&, NodeId leader)>;
  using Check = std::function<std::optional<Error>(const node::Ask&)>;

  ClientRequests(Meter& meter, Pacing& pacing, RequestTracer& tracer, Describe describe)
      : meter_(meter), pacing_(pacing), tracer_(tracer), describe_(std::move(describe)) {}

  /// `waiter.since` is when the request arrived, or kNever to leave it out of the metrics.
  void ask(Waiter waiter, node::Ask&& content, node::WhenNotLeader when_not_leader, Instant deadline,
           Origin origin) {
    if (waiter.since != kNever) meter_.asked(content, waiter.requests);
    const ClientRef client = waiters_.add(waiter);
    const node::ConnectionId pipeline = origin.pipeline;
    if (origin.caller) tracer_.begin(Waiters::slot_of(client), std::move(origin), content, waiter.since);
    asks_.emplace_back(client, std::move(content), when_not_leader, deadline, pipeline);
  }
  /// Asks for them in order, as far as this turn has room.
  void add_submissions(std::vector<Submission> submissions);

  /// The requests that the node has not been given yet.
  std::size_t count() const { return asks_.size(); }
  bool is_full() const { return asks_.size() >= kAsksPerTurn; }
  bool has_submissions() const { return next_submission_ < submissions_.size(); }
  /// Responds to those for which `check` returns an error.
  void refuse_if(const Check& check, Instant now);
  void move_to(std::vector<node::Input>& inputs, bool has_several_groups, Instant now);

  void respond(node::ClientReply&& reply, Instant now);
  /// Frees what a burst of requests has left. False if some are still pending.
  bool free_memory();
  /// The node has stopped.
  void fail_all();

 private:
  static constexpr std::size_t kAsksPerTurn = 16384;

  /// For a submission.
  void answered(std::uint64_t token, machine::Outcome&& outcome, NodeId leader) override;
  std::uint64_t keep(std::function<void(Answered)> done);

  Meter& meter_;
  Pacing& pacing_;
  RequestTracer& tracer_;
  Describe describe_;
  Waiters waiters_;
  std::vector<node::FromClient> asks_;
  /// Those from next_submission_ on are not asked yet.
  std::vector<Submission> submissions_;
  std::size_t next_submission_ = 0;
  /// The callbacks of the submissions that were asked, by token.
  std::vector<std::function<void(Answered)>> callbacks_;
  std::vector<std::uint64_t> free_tokens_;
};

Error node_has_stopped();

}  // namespace pawl::real
