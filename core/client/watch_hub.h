#pragma once
// The watches of one node, as deterministic logic over ReadEvents.
//
// One long poll per space and group (a feed) serves all watchers that keep up. A watcher that starts in the
// past or reads slowly is detached from the feed, keeps only its position, and catches up with polls that it
// shares with the others that are behind.
// Events are complete and ordered within each group, and for each key of a range that moves.
//
// After any input, and at wake_at(), call take() and perform its output.

#include <cstdint>
#include <deque>
#include <expected>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "core/client/watch_requests.h"
#include "core/client/watcher_state.h"
#include "core/machine/operation.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

struct WatchOptions {
  /// Events buffered for a watcher. A single page of ReadEvents may exceed this.
  std::uint64_t buffer_bytes = 256U << 10U;
  /// Buffered and unacknowledged events of all watchers (watch_memory.h). Above it only small batches are
  /// made.
  std::uint64_t total_bytes = 256U << 20U;
  /// Recent events that a feed keeps, so that a watcher can attach while writes continue.
  std::uint64_t tail_bytes = 64U << 10U;
  /// Watchers, each counted once per group that it watches.
  std::uint64_t lanes_max = 1'000'000;
  Duration retry_delay = milliseconds(50);
  /// An idle watcher gets an empty batch about this often.
  Duration progress_interval = seconds(5);
  /// A watch ends with NotLeader if one of its groups cannot be read for this long.
  Duration unavailable_timeout = seconds(10);
  /// A watch ends with Overloaded if it has a batch, and its stream acknowledges none for this long.
  Duration unread_timeout = seconds(60);
};

/// Submit the query with forwarding, and pass its outcome to WatchHub::polled().
struct WatchPoll {
  PollId id;
  machine::Query query;
  /// Submit it with WhenNotLeader::ReadStale instead.
  bool may_be_stale = false;
};

/// The hub has removed the watcher. Its last batch was acknowledged, unless `unread_timeout` passed.
struct WatchEnd {
  WatchId watcher;
  Error error;
};

struct WatchOutput {
  std::vector<WatchPoll> polls;
  std::vector<WatchBatch> batches;
  std::vector<WatchEnd> ends;
};

class WatchHub {
 public:
  explicit WatchHub(const CursorFormat& cluster, const WatchOptions& options = {})
      : cursors_(cluster), options_(options) {}
  WatchHub(WatchHub&&) = default;
  WatchHub& operator=(WatchHub&&) = default;

  void set_options(const WatchOptions& options) { options_ = options; }

  /// An invalid watch is reported as a WatchEnd.
  void add(WatchId id, WatchSpec spec, Instant now);
  /// Produces no WatchEnd. This and the next two ignore unknown watchers.
  void remove(WatchId id);
  /// The watcher has taken its batch and can take another.
  void acknowledge(WatchId id);
  /// Sends the next batch even if it is empty.
  void request_progress(WatchId id);
  void end_all(const Error& error);
  /// Exactly once per poll, in any order.
  void polled(PollId id, const machine::Outcome& outcome, Instant now);

  WatchOutput take(Instant now);
  Instant wake_at() const { return sweep_at_; }

  std::size_t watcher_count() const { return watchers_.size(); }
  std::uint64_t held_bytes() const { return memory_.bytes(); }

 private:
  using Watcher = WatcherState;

  struct Poll {
    enum class Kind : std::uint8_t { Feed, Start, Confirm, CatchUp };
    Kind kind = Kind::Feed;
    /// Of a CatchUp poll: whose position it reads. An error concerns no other watcher.
    WatchId watcher;
    store::ReadEventsRequest request;
    Instant started_at;
    bool may_be_stale = false;
  };

  using Page = EventPage;

  std::expected<Watcher, Error> make_watcher(WatchId id, WatchSpec spec) const;
  Watcher* find(WatchId id);
  void fail(Watcher& watcher, const Error& error);

  void start_poll(Poll poll);
  void retry_later(PollId id, Poll poll, Instant now);
  void poll_feed(const EventSource& key, Feed& feed, Instant now);
  bool is_wanted(PollId id, const Poll& poll);
  void feed_polled(const Poll& poll, const std::expected<Page, Error>& page, Instant now);
  void watcher_polled(Watcher& watcher, const Poll& poll, const Page& page);
  /// The events of the page for each of `all`, which `index` has, whose lane is attached or not as given.
  std::map<WatchId, EventListPtr> match(GroupId group, const Page& page, const WatchIndex& index,
                                        const std::set<WatchId>& all, bool is_attached);
  void fan_out(GroupId group, Feed& feed, const Page& page);
  void backlog_polled(Watcher& reader, const Poll& poll, const Page& page);
  void advance(Watcher& watcher, Lane& lane, EventListPtr list, const Page& page);

  bool is_full() const { return memory_.bytes() >= options_.total_bytes; }
  bool has_room(const Watcher& watcher, std::uint64_t bytes);
  void detach(Watcher& watcher, Lane& lane);
  bool try_attach(Watcher& watcher, Lane& lane);
  void catch_up(Watcher& watcher);
  void serve(Watcher& watcher, Instant now);
  void read_for(Watcher& reader, GroupId group, Instant now);
  void start_catch_ups(Instant now);
  void sweep(Instant now);
  void end_unread(Instant now);

  CursorFormat cursors_;
  WatchOptions options_;
  std::map<WatchId, Watcher> watchers_;
  std::map<EventSource, Feed> feeds_;
  std::map<PollId, Poll> polls_;
  PollId last_poll_;
  /// Failed polls, which the next sweep repeats.
  std::vector<std::pair<PollId, Poll>> retries_;
  /// Watchers that take() must look at.
  std::set<WatchId> changed_;
  /// Watchers with a lane that waits for another one.
  std::set<WatchId> blocked_;
  /// Watchers that wait for the rest of a revision.
  std::set<WatchId> unfinished_;
  /// Streams of several watchers that have acknowledged a batch since the last take().
  std::vector<WatchId> reading_streams_;
  /// When streams last did so, for as long as that can keep a watcher from ending.
  std::map<WatchId, Instant> streams_read_at_;
  /// It includes each feed that has a backlog and no poll for it.
  std::deque<EventSource> catch_up_queue_;
  std::uint64_t catch_up_polls_ = 0;
  std::uint64_t lane_count_ = 0;
  std::uint64_t last_list_id_ = 0;
  WatchMemory memory_;
  Instant sweep_at_ = kNever;
  WatchOutput output_;
};

}  // namespace pawl::client
