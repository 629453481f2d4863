#pragma once
// How many bytes of large writes a node may have in flight, for all its groups together.
//
// Everything to one peer shares one ordered connection, so a small request waits for all that was sent before
// it. While the links are congested, the window is therefore what they carry in one heartbeat interval, and
// at least one write. Otherwise it doubles with each round trip. Waiting writes take turns by their group and
// the node that they came from.

#include <cstdint>
#include <deque>
#include <optional>
#include <utility>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/raft/raft.h"

namespace pawl::node {

class LinkWindow {
 public:
  /// The large writes that one node has brought to one group. `source` is kNobody for this node's clients.
  struct Queue {
    GroupId group;
    NodeId source;
    /// The size of its first write.
    std::uint64_t bytes = 0;
  };

  explicit LinkWindow(const raft::Options& options)
      : interval_(options.heartbeat_interval), timeout_(options.election_timeout) {}

  /// At that time, the peers that a write needs were still receiving earlier bytes.
  void note_congestion(Instant at) { congested_until_ = std::max(congested_until_, at + timeout_); }
  bool has_room_for(std::uint64_t bytes, Instant now) const;
  /// A queue may send this much in one turn, or one write if that is more.
  std::uint64_t share(Instant now) const { return size(now) / std::max<std::size_t>(queues_.size(), 1); }
  void send_large(std::uint64_t bytes, Instant now);

  // A group reports its bytes in flight, large and small, and what it reported last.
  /// After it has admitted requests. It may have refused some of those that send_large() has counted.
  void correct(std::uint64_t reported, std::uint64_t in_flight);
  /// After requests have been answered.
  void complete(std::uint64_t reported, std::uint64_t in_flight, Instant now);

  /// The queue whose turn it is; null if none waits.
  const Queue* next() const { return queues_.empty() ? nullptr : &queues_.front(); }
  void join(const Queue& queue) { queues_.push_back(queue); }
  void end_turn() { queues_.pop_front(); }
  void leave(GroupId group);
  /// The group that can send now.
  std::optional<GroupId> ready_group(Instant now) const;
  /// When the next write goes even if nothing is answered.
  Instant stalled_at() const { return std::max(last_large_at_ + timeout_, congested_until_); }

 private:
  std::uint64_t size(Instant now) const;
  std::uint64_t recently_completed(Instant now) const;

  Duration interval_;
  Duration timeout_;
  // These count bytes since the node's start.
  std::uint64_t sent_ = 0;
  std::uint64_t completed_ = 0;
  std::uint64_t last_large_ends_ = 0;
  Instant last_large_at_{INT64_MIN / 2};
  Instant congested_until_{INT64_MIN / 2};
  /// The size while the links are not congested.
  std::uint64_t grown_ = 0;
  /// The value of `completed_` before some recent times.
  std::deque<std::pair<Instant, std::uint64_t>> history_;
  std::deque<Queue> queues_;
};

/// A forwarded write waits for the leader's window, so it must not occupy that of its own node's groups.
struct LinkWindows {
  LinkWindow proposals;
  LinkWindow forwards;
};

}  // namespace pawl::node
