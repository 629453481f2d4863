#pragma once
// Tracks cluster time and calendar time, and puts timestamps on new entries.

#include <optional>
#include <string_view>
#include <utility>

#include "core/node/group/calendar.h"
#include "core/node/group/cluster_clock.h"
#include "core/node/group/step_context.h"
#include "core/node/liveness.h"

namespace pawl::node {

class Timekeeper {
 public:
  Timekeeper(NodeId self, Instant now, ClusterTime applied_time)
      : clock_(now, {.entry = {}, .time = applied_time}), calendar_(self) {}

  ClusterTime read(Instant now) const { return clock_.read(now); }
  /// Returns an empty command with the timestamps and settings of a new entry.
  Command begin_command(const StepContext& ctx) const;
  /// On a leader: for how long the group has not served, if an entry made now is the first after an outage;
  /// otherwise zero. That is the time since the newest timestamp in the log, if an earlier leader wrote it or
  /// if this one has missed the lease checkpoint by an election timeout. Slow work is an outage too, for all
  /// entries up to the first one after it.
  Duration outage(const StepContext& ctx) const;
  /// While there is an outage: whether there would be none without slow work.
  bool is_outage_slow_work(const StepContext& ctx) const;
  /// The group answered no renewal in that time: its node was in one step, it was applying one entry, or its
  /// log was stalled.
  void note_stall(const Stall& stall, const StepContext& ctx);
  /// Call before a step proposes entries, and after it has applied some.
  void note_progress(const StepContext& ctx);
  /// On a leader: since when it has had entries in flight and applied none, if that is long enough for an
  /// outage.
  std::optional<Instant> log_stalled_since(const StepContext& ctx) const;
  /// Whether the entry with the newest timestamp is in flight, and none was applied since it was made.
  bool awaits_newest_stamp(const StepContext& ctx) const;
  /// Call whenever the log may have a newer timestamp.
  void sync_with_log(const StepContext& ctx);

  const Calendar& calendar() const { return calendar_; }
  void on_reading(NodeId from, Instant now, ClockReading reading) { calendar_.heard(from, now, reading); }
  void on_new_leader(Instant now) { report_at_ = now; }
  /// Periodically adds the local wall time to messages that already go to the leader.
  void report_clock(NodeId leader, StepContext& ctx);

 private:
  ClusterClock clock_;
  Calendar calendar_;
  Instant report_at_;
  ClusterTime stalled_from_;
  ClusterTime stalled_until_;
  /// When the log last had nothing in flight or applied an entry, and the term and applied index then.
  Instant progress_at_;
  std::pair<Term, LogIndex> progress_;
};

/// The newest timestamp in the log, applied or not.
Stamp newest_stamp(const StepContext& ctx);
/// Checks that cluster time never decreases along the log; Raft does not inspect commands. Returns the reason
/// to reject the request, or an empty string.
std::string_view timestamp_error(const raft::AppendRequest& request, const StepContext& ctx);

}  // namespace pawl::node
