#pragma once
// Stands between a client and the production WatchHub, and checks the hub's side of the conversation: flow
// control, progress, limits, accounting, and that no watch ends without a cause. The client checks the
// events.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "core/client/watch_hub.h"

namespace pawl::sim {

/// Its functions are those of WatchHub.
class AuditedWatchHub {
 public:
  using Report = std::function<void(const std::string&)>;
  AuditedWatchHub(const client::CursorFormat& cluster, const client::WatchOptions& options, Instant now,
                  Report report)
      : hub_(cluster, options),
        groups_(cluster.groups),
        options_(options),
        began_(now),
        report_(std::move(report)) {}

  /// `spec` is valid.
  void add(client::WatchId id, const client::WatchSpec& spec, Instant now);
  void remove(client::WatchId id);
  void acknowledge(client::WatchId id);
  void request_progress(client::WatchId id);
  void polled(client::PollId id, const machine::Outcome& outcome, Instant now);
  client::WatchOutput take(Instant now);
  /// Ends all watches, as a node does that shuts down. The hub must then hold nothing.
  void shut_down(Instant now);

 private:
  struct Watcher {
    std::uint64_t lanes = 0;
    client::WatchId stream{};
    /// Of its latest batch; none before the first.
    std::optional<Instant> sent_at{};
    /// Of the batch that it has not acknowledged.
    std::optional<std::uint64_t> unread_events{};
    bool wants_progress = false;
  };
  void check(const client::WatchBatch& batch, Instant now);
  void check(const client::WatchEnd& end, Instant now);
  /// For how long neither it nor its stream has read.
  Duration unread_time(const Watcher& watcher, Instant now) const;
  void check_state(Instant now) const;

  client::WatchHub hub_;
  std::uint64_t groups_;
  client::WatchOptions options_;
  Instant began_;
  Report report_;
  std::map<client::WatchId, Watcher> watchers_;
  /// Those beyond the limit of lanes, until the hub has said so.
  std::set<client::WatchId> excess_;
  /// When the first watch since the last take() was added. The hub waits for its polls from then on.
  Instant added_at_ = kNever;
  /// Since when the hub waits for each poll that has no outcome yet.
  std::map<client::PollId, Instant> polls_;
  /// The streams that have acknowledged a batch since the last take(), and when each did so before.
  std::set<client::WatchId> reading_;
  std::map<client::WatchId, Instant> read_at_;
  /// What polls have failed with.
  std::set<ErrorCode> errors_;
  /// A poll has failed, or has taken as long as a group may be unavailable.
  bool has_had_trouble_ = false;
};

}  // namespace pawl::sim
