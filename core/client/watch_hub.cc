#include "core/client/watch_hub.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "core/base/tunable.h"
#include "core/client/watch_requests.h"

namespace pawl::client {
namespace {

/// Budget set aside for the response to each catch-up poll.
constexpr std::uint64_t kCatchUpBytes = 2U << 20U;
/// The responses may all come over one peer link, which drops what exceeds its queue.
const tunable::Limit kCatchUpPollsMax({"limit.catch-up-polls", 8, 1, 2});
/// What a watcher may buffer even when the node's budget is used up.
const tunable::Limit kSmallBatchBytes({"limit.small-watch-batch-bytes", 8U << 10U, 0, 600});
constexpr Duration kSweepInterval = seconds(1);

EventPosition position_of(const store::Event& event) { return {event.entry->revision, event.ordinal}; }

std::uint64_t event_bytes(const store::Event& event, bool with_previous) {
  const auto bytes_of = [](const store::KeyValue& entry) -> std::uint64_t {
    constexpr std::uint64_t kOverhead = 256;
    return kOverhead + entry.key.size() + entry.value.view().size() +
           (entry.session ? entry.session->lock.size() : 0);
  };
  return bytes_of(*event.entry) + (with_previous && event.previous ? bytes_of(*event.previous) : 0);
}

EventSource source_of(const store::ReadEventsRequest& poll) { return client::source_of(poll, {poll.group}); }

/// A loss concerns every key.
bool is_selected(const WatchSpec& spec, const store::Event& event) {
  return event.lost || selects(spec, event.entry->key);
}

bool is_transient(ErrorCode code) {
  return code == ErrorCode::NotLeader || code == ErrorCode::Overloaded ||
         certainty(code) == Certainty::MayHaveHappened;
}

Error group_unavailable(GroupId group) {
  return {ErrorCode::NotLeader, "this node cannot read group " + std::to_string(group.value) +
                                    "; resume the watch from its last cursor on another node"};
}

}  // namespace

struct WatchHub::Page {
  std::span<const store::Event> events;
  EventPosition end;
  std::optional<std::uint32_t> moved_from{};

  /// Leaves an incomplete last revision to the next page, unless the page holds nothing else.
  static std::expected<Page, Error> read(const Poll& poll, const machine::Outcome& outcome) {
    if (!outcome) return std::unexpected(outcome.error());
    if (const auto* scan = store::reply_as<store::ScanKeysReply>(*outcome))
      return Page{{}, {scan->revision + 1, 0}};
    const auto* reply = store::reply_as<store::ReadEventsReply>(*outcome);
    const auto has_entry = [](const store::Event& event) { return event.entry.has_value(); };
    if (reply == nullptr || reply->revision == 0 || !std::ranges::all_of(reply->events, has_entry))
      return std::unexpected(group_unavailable({poll.request.group}));
    const EventPosition start{poll.request.revision, poll.request.ordinal};
    Page page{reply->events, std::max(start, EventPosition{reply->revision, reply->ordinal}),
              reply->moved_from};
    if (reply->more && page.end.revision > start.revision) {
      page.end.ordinal = 0;
      page.events = {page.events.begin(), std::ranges::lower_bound(page.events, page.end, {}, position_of)};
    }
    return page;
  }
};

EventPosition WatchHub::Lane::reached() const {
  return is_attached ? std::max(position, feed->position) : position;
}

std::expected<WatchHub::Watcher, Error> WatchHub::make_watcher(WatchId id, WatchSpec spec) const {
  const auto invalid = [](const char* why) {
    return std::unexpected(Error{ErrorCode::InvalidArgument, why});
  };
  if (!spec.key.empty() && !(spec.prefix.empty() && spec.start.empty() && spec.end.empty()))
    return invalid("a watch takes either a key, or a prefix, start and end");
  if (spec.key.size() > store::kKeySizeMax) return invalid("the key is longer than 4096 bytes");
  const std::vector<GroupId> groups = watched_groups(spec, groups_);
  const machine::Query query = store::operation({read_selected(spec, groups.front(), {})});
  if (const auto valid = machine::validate(query); !valid) return std::unexpected(valid.error());
  if (lane_count_ + groups.size() > options_.lanes_max)
    return std::unexpected(Error{ErrorCode::Overloaded, "this node has too many watches; try another"});

  Watcher watcher;
  watcher.id = id;
  watcher.scope = cursor_scope(spec, groups_);
  const auto starts = spec.cursor.empty() ? std::vector(groups.size(), EventPosition{spec.from_revision, 0})
                                          : decode_cursor(watcher.scope, groups.size(), spec.cursor);
  if (!starts) return invalid("the cursor is malformed, or belongs to a watch on other keys");
  for (std::size_t i = 0; i < groups.size(); ++i)
    watcher.lanes.push_back({.group = groups[i], .position = (*starts)[i]});
  watcher.unconfirmed = groups.size();
  watcher.spec = std::move(spec);
  return watcher;
}

void WatchHub::add(WatchId id, WatchSpec spec, Instant now) {
  PAWL_CHECK(!watchers_.contains(id));
  auto made = make_watcher(id, std::move(spec));
  if (!made) return output_.ends.push_back({id, made.error()});
  Watcher& watcher = watchers_.emplace(id, *std::move(made)).first->second;
  lane_count_ += watcher.lanes.size();
  // Keys move between the lanes of a ranged space, so all lanes must start at one revision.
  const bool needs_start =
      store::is_ranged(watcher.spec.space) && watcher.lanes.front().position.revision == 0;
  if (needs_start) start_poll({Poll::Kind::Start, id, read_selected(watcher.spec, {}, {}), now});
  for (Lane& lane : watcher.lanes) {
    const auto [feed, is_new] = feeds_.try_emplace(source_of(watcher.spec, lane.group));
    lane.feed = &feed->second;
    lane.feed->watchers.insert(id);
    lane.feed->index.add(id, watcher.spec);
    lane.feed->stale_readers += watcher.spec.may_read_stale ? 1 : 0;
    if (watcher.spec.may_read_stale) lane.feed->read_stale_at = now;
    if (is_new) lane.feed->answered_at = now;
    if (is_new) poll_feed(feed->first, feed->second, now);
    watcher.behind.push_back(lane.group);
    if (!needs_start)
      start_poll({Poll::Kind::Confirm, id, read_to_confirm(watcher.spec, lane.group, lane.position), now});
  }
}

WatchHub::Watcher* WatchHub::find(WatchId id) {
  const auto found = watchers_.find(id);
  return found == watchers_.end() ? nullptr : &found->second;
}

void WatchHub::remove(WatchId id) {
  const Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  for (const Lane& lane : watcher->lanes) {
    lane.feed->index.remove(id, watcher->spec);
    lane.feed->watchers.erase(id);
    lane.feed->stale_readers -= watcher->spec.may_read_stale ? 1 : 0;
    if (lane.feed->watchers.empty()) feeds_.erase(source_of(watcher->spec, lane.group));
  }
  lane_count_ -= watcher->lanes.size();
  held_bytes_ -= watcher->buffer_bytes + watcher->sealed_bytes + watcher->sent_bytes.value_or(0);
  watchers_.erase(id);
}

void WatchHub::acknowledge(WatchId id) {
  Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  held_bytes_ -= std::exchange(watcher->sent_bytes, std::nullopt).value_or(0);
  changed_.insert(id);
}

void WatchHub::request_progress(WatchId id) {
  Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  watcher->wants_progress = true;
  changed_.insert(id);
}

void WatchHub::fail(Watcher& watcher, const Error& error) {
  if (!watcher.error) watcher.error = error;
  changed_.insert(watcher.id);
}

void WatchHub::end_all(const Error& error) {
  for (auto& [id, watcher] : watchers_) fail(watcher, error);
}

void WatchHub::start_poll(Poll poll) {
  last_poll_ = last_poll_.next();
  if (poll.kind == Poll::Kind::CatchUp) ++catch_up_polls_;
  if (poll.kind == Poll::Kind::Feed) feeds_.at(source_of(poll.request)).poll = last_poll_;
  poll.request.continues = poll.kind == Poll::Kind::Feed || poll.kind == Poll::Kind::CatchUp;
  const bool is_scan = poll.kind == Poll::Kind::Start;
  output_.polls.push_back(
      {last_poll_,
       is_scan ? store::operation({scan_for_revision(poll.request)}) : store::operation({poll.request}),
       poll.may_be_stale});
  polls_.emplace(last_poll_, std::move(poll));
}

void WatchHub::poll_feed(const EventSource& key, Feed& feed, Instant now) {
  store::ReadEventsRequest request = read_from(key, feed.position);
  request.with_previous = true;
  request.wait = feed.position.revision != 0;
  start_poll({Poll::Kind::Feed, {}, std::move(request), now});
}

bool WatchHub::is_wanted(PollId id, const Poll& poll) {
  if (poll.kind != Poll::Kind::Feed) return watchers_.contains(poll.watcher);
  const auto feed = feeds_.find(source_of(poll.request));
  return feed != feeds_.end() && feed->second.poll == id;
}

void WatchHub::retry_later(PollId id, Poll poll, Instant now) {
  retries_.emplace_back(id, std::move(poll));
  sweep_at_ = std::min(sweep_at_, now + options_.retry_delay);
}

void WatchHub::polled(PollId id, const machine::Outcome& outcome, Instant now) {
  auto entry = polls_.extract(id);
  if (entry.empty()) return;
  Poll& poll = entry.mapped();
  if (poll.kind == Poll::Kind::CatchUp) --catch_up_polls_;
  if (!is_wanted(id, poll)) return;
  const auto page = Page::read(poll, outcome);
  if (poll.kind == Poll::Kind::Feed) return feed_polled(poll, page, now);
  Watcher& watcher = watchers_.at(poll.watcher);
  if (page) return watcher_polled(watcher, poll, *page);
  if (!is_transient(page.error().code)) return fail(watcher, page.error());
  if (now - poll.started_at >= options_.unavailable_timeout)
    return fail(watcher, group_unavailable({poll.request.group}));
  poll.may_be_stale = watcher.spec.may_read_stale && !poll.may_be_stale;
  retry_later(id, std::move(poll), now);
}

void WatchHub::feed_polled(const Poll& poll, const std::expected<Page, Error>& page, Instant now) {
  const EventSource key = source_of(poll.request);
  Feed& feed = feeds_.at(key);
  changed_.merge(std::exchange(blocked_, {}));
  if (page && feed.position.revision == 0) {
    feed.position = feed.tail_start = page->end;
    changed_.insert(feed.watchers.begin(), feed.watchers.end());
  } else if (page && !page->moved_from) {
    fan_out(key.group, feed, *page);
  } else if (page || page.error().code == ErrorCode::Compacted) {
    // Each watcher finds out for itself whether it must wait for another lane, or has lost events.
    for (const WatchId id : feed.watchers) detach(watchers_.at(id), watchers_.at(id).lane(key.group));
    feed.position = feed.tail_start = page ? page->end : EventPosition{};
    feed.tail.clear();
    feed.tail_bytes = 0;
  } else {
    if (!is_transient(page.error().code))
      for (const WatchId id : feed.watchers) fail(watchers_.at(id), page.error());
    Poll again = poll;
    again.may_be_stale = feed.stale_readers > 0 && !poll.may_be_stale;
    return retry_later(feed.poll, std::move(again), now);
  }
  (poll.may_be_stale ? feed.read_stale_at : feed.answered_at) = now;
  poll_feed(key, feed, now);
}

void WatchHub::fan_out(GroupId group, Feed& feed, const Page& page) {
  std::map<WatchId, Matches> matches;
  for (const store::Event& event : page.events) {
    for (const WatchId id : event.lost ? std::vector(feed.watchers.begin(), feed.watchers.end())
                                       : feed.index.candidates(event.entry->key)) {
      Watcher& watcher = watchers_.at(id);
      const Lane& lane = watcher.lane(group);
      if (lane.is_attached && position_of(event) >= lane.position && is_selected(watcher.spec, event))
        matches[id].push_back(&event);
    }
    feed.tail.push_back(event);
    feed.tail_bytes += event_bytes(event, true);
  }
  for (const auto& [id, events] : matches) {
    Watcher& watcher = watchers_.at(id);
    if (has_room(watcher, events)) {
      buffer(watcher, events);
    } else {
      detach(watcher, watcher.lane(group));
    }
  }
  feed.position = page.end;
  while (feed.tail_bytes > options_.tail_bytes) {
    feed.tail_bytes -= event_bytes(feed.tail.front(), true);
    feed.tail_start = position_of(feed.tail.front());
    ++feed.tail_start.ordinal;
    feed.tail.pop_front();
  }
}

void WatchHub::watcher_polled(Watcher& watcher, const Poll& poll, const Page& page) {
  Lane& lane = watcher.lane({poll.request.group});
  changed_.insert(watcher.id);
  if (poll.kind == Poll::Kind::Start) {
    for (Lane& it : watcher.lanes) it.position = page.end;
    watcher.unconfirmed = 0;
    return seal(watcher);
  }
  if (poll.kind == Poll::Kind::Confirm) {
    if (lane.position.revision == 0) lane.position = page.end;
    if (--watcher.unconfirmed == 0) seal(watcher);
    return;
  }
  watcher.is_catching_up = false;
  lane.follows = page.moved_from;
  if (watcher.is_blocked(lane)) return watcher.behind.push_back(lane.group);
  lane.follows.reset();
  Matches events;
  for (const store::Event& event : page.events) events.push_back(&event);
  if (!watcher.buffer.empty() && !has_room(watcher, events)) seal(watcher);
  buffer(watcher, events);
  lane.position = page.end;
  if (!try_attach(watcher, lane)) watcher.behind.push_back(lane.group);
}

bool WatchHub::has_room(const Watcher& watcher, const Matches& events) const {
  if (events.empty()) return true;
  std::uint64_t bytes = watcher.buffer_bytes;
  for (const store::Event* event : events) bytes += event_bytes(*event, watcher.spec.with_previous);
  if (held_bytes_ >= options_.total_bytes && kSmallBatchBytes.is_exceeded_by(bytes)) return false;
  return bytes <= options_.buffer_bytes || (watcher.buffer.empty() && !watcher.sent_bytes);
}

void WatchHub::buffer(Watcher& watcher, const Matches& events) {
  for (const store::Event* event : events) {
    watcher.buffer.push_back(*event);
    if (!watcher.spec.with_previous) watcher.buffer.back().previous.reset();
    const std::uint64_t bytes = event_bytes(*event, watcher.spec.with_previous);
    watcher.buffer_bytes += bytes;
    held_bytes_ += bytes;
  }
  changed_.insert(watcher.id);
}

/// Turns the buffer into the next batch.
void WatchHub::seal(Watcher& watcher) {
  PAWL_CHECK(!watcher.sealed);
  std::vector<EventPosition> positions;
  positions.reserve(watcher.lanes.size());
  for (const Lane& lane : watcher.lanes) positions.push_back(lane.reached());
  watcher.sealed = WatchBatch{.watcher = watcher.id,
                              .events = std::exchange(watcher.buffer, {}),
                              .cursor = encode_cursor(watcher.scope, positions),
                              .complete_revision = std::ranges::min(positions).revision - 1};
  watcher.sealed_bytes = std::exchange(watcher.buffer_bytes, 0);
  watcher.wants_progress = false;
}

void WatchHub::detach(Watcher& watcher, Lane& lane) {
  if (!lane.is_attached) return;
  lane.position = lane.reached();
  lane.is_attached = false;
  watcher.behind.push_back(lane.group);
  changed_.insert(watcher.id);
}

bool WatchHub::try_attach(Watcher& watcher, Lane& lane) {
  const Feed& feed = *lane.feed;
  if (feed.position.revision == 0 || lane.position < feed.tail_start) return false;
  Matches events;
  for (const store::Event& event : feed.tail)
    if (position_of(event) >= lane.position && is_selected(watcher.spec, event)) events.push_back(&event);
  if (!has_room(watcher, events)) return false;
  buffer(watcher, events);
  lane.is_attached = true;
  lane.follows.reset();
  return true;
}

/// Attaches the lanes that can be attached, and queues a poll for the first one that cannot.
void WatchHub::catch_up(Watcher& watcher) {
  for (std::size_t left = watcher.behind.size(); left > 0 && !watcher.is_catching_up; --left) {
    Lane& lane = watcher.lane(watcher.behind.front());
    watcher.behind.pop_front();
    if (lane.feed->position.revision == 0 || watcher.is_blocked(lane)) {
      if (lane.follows) blocked_.insert(watcher.id);
      watcher.behind.push_back(lane.group);
    } else if (!try_attach(watcher, lane)) {
      watcher.is_catching_up = true;
      catch_up_queue_.emplace_back(watcher.id, lane.group);
    } else if (blocked_.erase(watcher.id) != 0) {
      // An earlier lane may have been waiting for this one.
      left = watcher.behind.size() + 1;
    }
  }
}

void WatchHub::serve(Watcher& watcher, Instant now) {
  if (watcher.sent_bytes) return;
  if (watcher.error) {
    output_.ends.push_back({watcher.id, *watcher.error});
    return remove(watcher.id);
  }
  if (watcher.unconfirmed > 0) return;
  catch_up(watcher);
  if (!watcher.sealed && (!watcher.buffer.empty() || watcher.wants_progress)) seal(watcher);
  if (!watcher.sealed) return;
  output_.batches.push_back(*std::exchange(watcher.sealed, std::nullopt));
  watcher.sent_bytes = std::exchange(watcher.sealed_bytes, 0);
  watcher.sent_at = now;
}

void WatchHub::start_catch_ups(Instant now) {
  while (!catch_up_queue_.empty() && !kCatchUpPollsMax.is_reached_by(catch_up_polls_) &&
         held_bytes_ + catch_up_polls_ * kCatchUpBytes < options_.total_bytes) {
    const auto [id, group] = catch_up_queue_.front();
    catch_up_queue_.pop_front();
    if (Watcher* watcher = find(id))
      start_poll(
          {Poll::Kind::CatchUp, id, read_selected(watcher->spec, group, watcher->lane(group).position), now});
  }
}

void WatchHub::sweep(Instant now) {
  sweep_at_ = kNever;
  for (auto& [id, poll] : std::exchange(retries_, {}))
    if (is_wanted(id, poll)) start_poll(std::move(poll));
  for (auto& [key, feed] : feeds_) {
    if (now - feed.answered_at < options_.unavailable_timeout) continue;
    const bool has_replica = now - feed.read_stale_at < options_.unavailable_timeout;
    for (const WatchId id : feed.watchers)
      if (Watcher& it = watchers_.at(id); !it.spec.may_read_stale || !has_replica)
        fail(it, group_unavailable(key.group));
  }
  // Stalled watchers must not keep the budget from the others for long.
  const Duration unread_timeout = held_bytes_ < options_.total_bytes
                                      ? options_.unread_timeout
                                      : std::min(options_.unread_timeout, seconds(2));
  for (auto& [id, watcher] : watchers_) {
    const Duration idle = now - watcher.sent_at;
    if (watcher.sent_bytes && idle >= unread_timeout) {
      fail(watcher,
           {ErrorCode::Overloaded, "the client stopped reading; resume the watch from its last cursor"});
      acknowledge(id);
    } else if (idle >= options_.progress_interval) {
      request_progress(id);
    }
  }
}

WatchOutput WatchHub::take(Instant now) {
  if (now >= sweep_at_) sweep(now);
  for (const WatchId id : std::exchange(changed_, {}))
    if (Watcher* watcher = find(id)) serve(*watcher, now);
  start_catch_ups(now);
  if (!watchers_.empty())
    sweep_at_ = std::min(sweep_at_, now + std::min(kSweepInterval, options_.progress_interval));
  return std::exchange(output_, {});
}

}  // namespace pawl::client
