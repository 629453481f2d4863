#pragma once
// Keeps the responses of one connection in order: each shows at least what the earlier ones on the same
// partition key showed.
//
// The log orders writes. A read has no place in it, and may be evaluated on this replica or on the leader, at
// once or after a hold. So reads are sent without waiting for each other, and their stamps are compared
// afterwards. If a read may have seen an older state than the one before it, it is sent again, and so are
// those behind it. A connection that mixes reads and writes has only one kind in flight for a partition key.

#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "core/node/effects.h"
#include "core/node/group/options.h"

namespace pawl::node {

class Pipelines {
 public:
  explicit Pipelines(const Options& options)
      : groups_(options.groups),
        wait_max_(options.forward_timeout),
        parked_count_max_(options.waiting_count_max),
        parked_bytes_max_(options.waiting_bytes_max) {}

  /// Before a step: takes the requests that must wait out of `inputs`, and puts in front those that have
  /// waited. A request that finds no room to wait gets its response in `replies`.
  void admit(Instant now, std::vector<Input>& inputs, std::vector<ClientReply>& replies);
  /// After a step: takes the responses that come too early out of `replies`, and adds those that are due.
  void order(Instant now, std::vector<ClientReply>& replies);

  /// Whether admit() has requests for the next step.
  bool needs_step() const { return !released_.empty(); }
  /// The requests that have no response yet, wherever they are.
  std::uint64_t count() const { return calls_.size(); }

 private:
  /// A connection, and a group or the slot of a partition key.
  using QueueId = std::pair<ConnectionId, std::uint64_t>;

  struct Call {
    QueueId queue;
    Instant arrived_at;
    bool is_write = false;
    bool changes_locks = false;
    /// A write has it only while it waits.
    std::optional<FromClient> input{};
    bool is_answered = false;
    /// None if there was no room for it. The read is then sent again.
    std::optional<ClientReply> reply{};
    /// What it counts for in parked_bytes_.
    std::uint64_t bytes = 0;
  };

  struct Queue {
    /// Only reads or only writes, in their order. Never empty between steps.
    std::list<ClientRef> sent{};
    bool has_sent_writes = false;
    /// Those of `sent` that the groups have not answered.
    std::uint64_t in_flight = 0;
    /// All of `sent` go again once none is in flight.
    bool must_repeat = false;
    /// Of the latest response that showed a state.
    std::optional<ReadStamp> shown{};
    std::list<ClientRef> waiting{};
    std::uint64_t waiting_lock_changes = 0;
  };

  /// None if the request has no order to keep.
  std::optional<QueueId> queue_for(const FromClient& input) const;
  /// False if the request does not go to its group in this step.
  bool admit(Instant now, FromClient& input, std::vector<ClientReply>& replies);
  void keep_reply(Call& call, const Queue& queue, ClientReply&& reply);
  void deliver(Queue& queue, std::vector<ClientReply>& replies);
  void repeat_reads(Queue& queue);
  void release_next(Queue& queue, Instant now, std::vector<ClientReply>& replies);
  void count_bytes(Call& call, std::uint64_t bytes);

  std::uint64_t groups_;
  Duration wait_max_;
  std::uint64_t parked_count_max_;
  std::uint64_t parked_bytes_max_;
  std::map<ClientRef, Call> calls_;
  std::map<QueueId, Queue> queues_;
  /// They count as in flight already.
  std::vector<Input> released_;
  /// The calls in all `waiting` lists.
  std::uint64_t waiting_count_ = 0;
  /// Of waiting writes and of responses that came too early.
  std::uint64_t parked_bytes_ = 0;
};

}  // namespace pawl::node
