#pragma once
// The watches of one node, as deterministic logic over ReadEvents.
//
// One long poll per space and group (a feed) serves all watchers that keep up. A watcher that starts in the
// past or reads slowly is detached from the feed, keeps only its position, and catches up with its own polls.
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

#include "core/client/watch_cursor.h"
#include "core/client/watch_selection.h"
#include "core/machine/operation.h"
#include "core/machine/store/operations.h"

namespace pawl::client {

using PollId = StrongId<struct PollIdTag>;

struct WatchOptions {
  /// Events buffered for a watcher. A single page of ReadEvents may exceed this.
  std::uint64_t buffer_bytes = 256U << 10U;
  /// Buffered and unacknowledged events of all watchers. Above it only small batches are made.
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
  /// A watch ends with Overloaded if a batch is not acknowledged for this long.
  Duration unread_timeout = seconds(60);
};

/// Submit the query with forwarding, and pass its outcome to WatchHub::polled().
struct WatchPoll {
  PollId id;
  machine::Query query;
  /// Submit it with WhenNotLeader::ReadStale instead.
  bool may_be_stale = false;
};

/// Send it to the watcher, then call WatchHub::acknowledge(). A watcher's first batch has no events.
struct WatchBatch {
  WatchId watcher;
  std::vector<store::Event> events;
  /// Resumes after this batch.
  std::string cursor;
  /// With this batch, all events up to and including this revision are delivered.
  std::uint64_t complete_revision = 0;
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
  explicit WatchHub(std::uint64_t groups, const WatchOptions& options = {})
      : groups_(groups), options_(options) {}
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
  std::uint64_t held_bytes() const { return held_bytes_; }

 private:
  using Matches = std::vector<const store::Event*>;

  struct Feed {
    /// Where the next poll begins; revision 0 until that is known.
    EventPosition position;
    /// All events from `tail_start` to `position`.
    std::deque<store::Event> tail;
    EventPosition tail_start;
    std::uint64_t tail_bytes = 0;
    std::set<WatchId> watchers;
    WatchIndex index;
    PollId poll;
    /// The last response that a quorum stood behind.
    Instant answered_at;
    /// Watchers with WatchSpec::may_read_stale, and when one last joined or was served without a quorum.
    std::size_t stale_readers = 0;
    Instant read_stale_at;
  };

  /// A watcher's state in one group.
  struct Lane {
    GroupId group;
    Feed* feed = nullptr;
    /// Earlier events are delivered or buffered. While attached, so are those before the feed's position.
    EventPosition position;
    bool is_attached = false;
    /// Keys arrived from this group at `position`, so its lane must get there first.
    std::optional<std::uint32_t> follows{};

    EventPosition reached() const;
  };

  struct Watcher {
    WatchId id;
    WatchSpec spec;
    std::uint64_t scope = 0;
    std::vector<Lane> lanes;
    /// Lanes whose start is not confirmed yet.
    std::size_t unconfirmed = 0;
    /// Detached lanes, which take turns to catch up.
    std::deque<GroupId> behind;
    bool is_catching_up = false;
    /// Delivered before `buffer`.
    std::optional<WatchBatch> sealed;
    std::vector<store::Event> buffer;
    std::uint64_t sealed_bytes = 0;
    std::uint64_t buffer_bytes = 0;
    /// Size of the unacknowledged batch.
    std::optional<std::uint64_t> sent_bytes;
    Instant sent_at;
    bool wants_progress = false;
    std::optional<Error> error;

    Lane& lane(GroupId group) { return lanes[group.value - lanes.front().group.value]; }
    bool is_blocked(const Lane& it) const {
      return it.follows && *it.follows < lanes.size() &&
             lanes[*it.follows].reached().revision < it.position.revision;
    }
  };

  struct Poll {
    enum class Kind : std::uint8_t { Feed, Start, Confirm, CatchUp };
    Kind kind = Kind::Feed;
    WatchId watcher;
    store::ReadEventsRequest request;
    Instant started_at;
    bool may_be_stale = false;
  };

  struct Page;

  std::expected<Watcher, Error> make_watcher(WatchId id, WatchSpec spec) const;
  Watcher* find(WatchId id);
  void fail(Watcher& watcher, const Error& error);

  void start_poll(Poll poll);
  void retry_later(PollId id, Poll poll, Instant now);
  void poll_feed(const EventSource& key, Feed& feed, Instant now);
  bool is_wanted(PollId id, const Poll& poll);
  void feed_polled(const Poll& poll, const std::expected<Page, Error>& page, Instant now);
  void watcher_polled(Watcher& watcher, const Poll& poll, const Page& page);
  void fan_out(GroupId group, Feed& feed, const Page& page);

  bool has_room(const Watcher& watcher, const Matches& events) const;
  void buffer(Watcher& watcher, const Matches& events);
  static void seal(Watcher& watcher);
  void detach(Watcher& watcher, Lane& lane);
  bool try_attach(Watcher& watcher, Lane& lane);
  void catch_up(Watcher& watcher);
  void serve(Watcher& watcher, Instant now);
  void start_catch_ups(Instant now);
  void sweep(Instant now);

  std::uint64_t groups_;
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
  std::deque<std::pair<WatchId, GroupId>> catch_up_queue_;
  std::uint64_t catch_up_polls_ = 0;
  std::uint64_t lane_count_ = 0;
  std::uint64_t held_bytes_ = 0;
  Instant sweep_at_ = kNever;
  WatchOutput output_;
};

}  // namespace pawl::client
