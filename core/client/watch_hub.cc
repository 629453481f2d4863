#include "core/client/watch_hub.h"

#include <algorithm>
#include <span>
#include <utility>

#include "core/base/check.h"
#include "core/base/tunable.h"

namespace pawl::client {
namespace {

/// Budget set aside for the response to each catch-up poll.
constexpr std::uint64_t kCatchUpBytes = 2U << 20U;
/// The responses may all come over one peer link, which drops what exceeds its queue.
const tunable::Limit kCatchUpPollsMax({"limit.catch-up-polls", 8, 1, 2});
/// What a watcher may buffer even when the node's budget is used up.
const tunable::Limit kSmallBatchBytes({"limit.small-watch-batch-bytes", 8U << 10U, 0, 600});
constexpr Duration kSweepInterval = seconds(1);
/// Stalled watchers must not keep the budget from the others for long.
constexpr Duration kUnreadTimeoutWhenFull = seconds(2);

EventSource source_of(const store::ReadEventsRequest& poll) { return client::source_of(poll, {poll.group}); }

std::uint64_t bytes_of(const EventListPtr& list) { return list ? list->bytes : 0; }

std::vector<const store::Event*> addresses_of(const auto& events) {
  std::vector<const store::Event*> all;
  all.reserve(events.size());
  for (const store::Event& event : events) all.push_back(&event);
  return all;
}

}  // namespace

std::expected<WatchHub::Watcher, Error> WatchHub::make_watcher(WatchId id, WatchSpec spec) const {
  const auto invalid = [](const char* why) {
    return std::unexpected(Error{ErrorCode::InvalidArgument, why});
  };
  if (!spec.key.empty() && !(spec.prefix.empty() && spec.start.empty() && spec.end.empty()))
    return invalid("a watch takes either a key, or a prefix, start and end");
  if (spec.key.size() > store::kKeySizeMax) return invalid("the key is longer than 4096 bytes");
  const std::vector<GroupId> groups = watched_groups(spec, cursors_.groups);
  PAWL_CHECK(!spec.whole_revisions || (groups.size() == 1 && !spec.ephemeral));
  const machine::Query query = store::operation({read_selected(spec, groups.front(), {})});
  if (const auto valid = machine::validate(query); !valid) return std::unexpected(valid.error());
  if (lane_count_ + groups.size() > options_.lanes_max)
    return std::unexpected(Error{ErrorCode::Overloaded, "this node has too many watches; try another"});

  Watcher watcher;
  watcher.id = id;
  watcher.scope = CursorFormat::scope_of(spec);
  const auto starts = spec.cursor.empty() ? std::vector(groups.size(), EventPosition{spec.from_revision, 0})
                                          : cursors_.read(spec, spec.cursor);
  if (!starts) return std::unexpected(starts.error());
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
  Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  watcher->release_all(memory_);
  for (const Lane& lane : watcher->lanes) {
    lane.feed->backlog.remove(id);
    lane.feed->index.remove(id, watcher->spec);
    lane.feed->watchers.erase(id);
    lane.feed->stale_readers -= watcher->spec.may_read_stale ? 1 : 0;
    if (lane.feed->watchers.empty()) feeds_.erase(source_of(watcher->spec, lane.group));
  }
  lane_count_ -= watcher->lanes.size();
  unfinished_.erase(id);
  watchers_.erase(id);
}

void WatchHub::acknowledge(WatchId id) {
  Watcher* watcher = find(id);
  if (watcher == nullptr) return;
  if (watcher->sent && watcher->spec.shared_stream != WatchId{})
    reading_streams_.push_back(watcher->spec.shared_stream);
  watcher->acknowledge(memory_);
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
  if (poll.kind == Poll::Kind::CatchUp) {
    --catch_up_polls_;
    const auto feed = feeds_.find(source_of(poll.request));
    if (feed != feeds_.end() && feed->second.backlog_poll == id) {
      feed->second.backlog_poll = {};
      catch_up_queue_.push_back(feed->first);
    }
  }
  if (!is_wanted(id, poll)) return;
  const auto page = Page::read(poll.request, outcome);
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
  changed_.insert(unfinished_.begin(), unfinished_.end());
  if (page && feed.position.revision == 0) {
    feed.restart(page->end);
    changed_.insert(feed.watchers.begin(), feed.watchers.end());
  } else if (page && !page->moved_from) {
    fan_out(key.group, feed, *page);
  } else if (page || page.error().code == ErrorCode::Compacted) {
    // Each watcher finds out for itself whether it must wait for another lane, or has lost events.
    for (const WatchId id : feed.watchers) detach(watchers_.at(id), watchers_.at(id).lane(key.group));
    feed.restart(page ? page->end : EventPosition{});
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

std::map<WatchId, EventListPtr> WatchHub::match(GroupId group, const Page& page, const WatchIndex& index,
                                                const std::set<WatchId>& all, bool is_attached) {
  std::map<WatchId, PageLists::Matches> matches;
  for (std::uint32_t at = 0; at < page.events.size(); ++at) {
    const store::Event& event = page.events[at];
    for (const WatchId id :
         event.lost ? std::vector(all.begin(), all.end()) : index.candidates(event.entry->key)) {
      Watcher& watcher = watchers_.at(id);
      const Lane& lane = watcher.lane(group);
      if (lane.is_attached == is_attached && position_of(event) >= lane.position &&
          is_selected(watcher.spec, event))
        matches[id].push_back(at);
    }
  }
  PageLists shared(addresses_of(page.events), last_list_id_);
  std::map<WatchId, EventListPtr> lists;
  for (const auto& [id, own] : matches)
    lists.emplace_hint(lists.end(), id, shared.list_of(own, watchers_.at(id).spec.with_previous));
  return lists;
}

void WatchHub::fan_out(GroupId group, Feed& feed, const Page& page) {
  for (auto& [id, list] : match(group, page, feed.index, feed.watchers, true)) {
    Watcher& watcher = watchers_.at(id);
    changed_.insert(id);
    if (has_room(watcher, list->bytes)) {
      watcher.add(std::move(list), memory_);
    } else {
      detach(watcher, watcher.lane(group));
    }
  }
  feed.advance(page.events, page.end, options_.tail_bytes);
}

void WatchHub::watcher_polled(Watcher& watcher, const Poll& poll, const Page& page) {
  if (poll.kind == Poll::Kind::CatchUp) return backlog_polled(watcher, poll, page);
  changed_.insert(watcher.id);
  if (poll.kind == Poll::Kind::Start) {
    for (Lane& it : watcher.lanes) it.position = page.end;
    watcher.unconfirmed = 0;
    return watcher.seal(cursors_);
  }
  Lane& lane = watcher.lane({poll.request.group});
  if (lane.position.revision == 0) lane.position = page.end;
  if (--watcher.unconfirmed == 0) watcher.seal(cursors_);
}

/// The budget had room for the reader when the poll began. The others stay behind if it has none now.
void WatchHub::backlog_polled(Watcher& reader, const Poll& poll, const Page& page) {
  const GroupId group{poll.request.group};
  Feed& feed = *reader.lane(group).feed;
  Backlog& backlog = feed.backlog;
  // Once a page reaches the feed's tail, each watcher must leave the backlog to be attached.
  std::vector<WatchId> served = page.end < feed.tail_start ? backlog.skip_or_serve(poll.request, page)
                                                           : backlog.served_by(poll.request, page.end);
  for (const WatchId id : served) watchers_.at(id).lane(group).position = backlog.position(id);
  served.insert(served.begin(), reader.id);
  WatchIndex index;
  if (!page.events.empty())
    for (const WatchId id : served) index.add(id, watchers_.at(id).spec);
  auto lists = match(group, page, index, {served.begin(), served.end()}, false);
  for (const WatchId id : served) {
    Watcher& watcher = watchers_.at(id);
    EventListPtr& list = lists[id];
    if (id != reader.id && is_full() && !has_room(watcher, bytes_of(list))) continue;
    backlog.remove(id);
    advance(watcher, watcher.lane(group), std::move(list), page);
  }
}

void WatchHub::advance(Watcher& watcher, Lane& lane, EventListPtr list, const Page& page) {
  changed_.insert(watcher.id);
  watcher.is_catching_up = false;
  lane.follows = page.moved_from;
  if (watcher.is_blocked(lane)) return watcher.behind.push_back(lane.group);
  lane.follows.reset();
  if (watcher.has_deliverable_events() && !has_room(watcher, bytes_of(list))) watcher.seal(cursors_);
  watcher.add(std::move(list), memory_);
  lane.position = page.end;
  if (!try_attach(watcher, lane)) watcher.behind.push_back(lane.group);
}

bool WatchHub::has_room(const Watcher& watcher, std::uint64_t bytes) {
  if (bytes == 0) return true;
  if (watcher.is_inside_revision())
    return !is_full() || memory_.begin_overdraft(watcher.stream(), watcher.id);
  bytes += watcher.buffer_bytes;
  if (is_full() && kSmallBatchBytes.is_exceeded_by(bytes)) return false;
  return bytes <= options_.buffer_bytes || (watcher.buffer.empty() && !watcher.sent);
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
  PageLists tail(addresses_of(feed.tail), last_list_id_);
  PageLists::Matches complete = watcher.select(lane, tail);
  // The feed may be in the middle of a revision.
  const auto is_complete = [&](std::uint32_t at) {
    return feed.tail[at].entry->revision < feed.position.revision;
  };
  const PageLists::Matches rest(std::ranges::partition_point(complete, is_complete), complete.end());
  complete.resize(complete.size() - rest.size());
  const EventListPtr first = tail.list_of(complete, watcher.spec.with_previous);
  const EventListPtr second = tail.list_of(rest, watcher.spec.with_previous);
  if (!has_room(watcher, bytes_of(first) + bytes_of(second))) return false;
  watcher.add(first, memory_);
  watcher.add(second, memory_);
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
      if (lane.feed->backlog.empty()) catch_up_queue_.push_back(source_of(watcher.spec, lane.group));
      lane.feed->backlog.add(watcher.id, watcher.spec, lane.position);
    } else if (blocked_.erase(watcher.id) != 0) {
      // An earlier lane may have been waiting for this one.
      left = watcher.behind.size() + 1;
    }
  }
}

void WatchHub::serve(Watcher& watcher, Instant now) {
  if (watcher.sent) return;
  if (watcher.error) {
    output_.ends.push_back({watcher.id, *watcher.error});
    return remove(watcher.id);
  }
  if (watcher.unconfirmed > 0) return;
  catch_up(watcher);
  if (!watcher.sealed && (watcher.has_deliverable_events() || watcher.wants_progress)) watcher.seal(cursors_);
  if (watcher.is_inside_revision())
    unfinished_.insert(watcher.id);
  else
    unfinished_.erase(watcher.id);
  if (!watcher.sealed) return;
  watcher.sent = watcher.sealed->lists;
  watcher.sent_at = now;
  output_.batches.push_back(*std::exchange(watcher.sealed, std::nullopt));
}

void WatchHub::read_for(Watcher& reader, GroupId group, Instant now) {
  Lane& lane = reader.lane(group);
  lane.position = lane.feed->backlog.position(reader.id);
  lane.feed->backlog.remove(reader.id);
  store::ReadEventsRequest request = read_selected(reader.spec, group, lane.position);
  lane.feed->backlog.widen(request);
  start_poll({Poll::Kind::CatchUp, reader.id, std::move(request), now});
  lane.feed->backlog_poll = last_poll_;
}

void WatchHub::start_catch_ups(Instant now) {
  // Those inside a revision come first, because their memory is of no use until they have the rest.
  for (const WatchId id : unfinished_) {
    Watcher& watcher = watchers_.at(id);
    const Lane& lane = watcher.lanes.front();
    if (kCatchUpPollsMax.is_reached_by(catch_up_polls_)) return;
    if (lane.feed->backlog_poll == PollId{} && lane.feed->backlog.contains(id) && has_room(watcher, 1))
      read_for(watcher, lane.group, now);
  }
  while (!catch_up_queue_.empty() && !kCatchUpPollsMax.is_reached_by(catch_up_polls_) &&
         memory_.bytes() + catch_up_polls_ * kCatchUpBytes < options_.total_bytes) {
    const auto feed = feeds_.find(catch_up_queue_.front());
    catch_up_queue_.pop_front();
    if (feed != feeds_.end() && feed->second.backlog_poll == PollId{} && !feed->second.backlog.empty())
      read_for(watchers_.at(feed->second.backlog.next_reader()), feed->first.group, now);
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
  end_unread(now);
  for (auto& [id, watcher] : watchers_)
    if (now - watcher.sent_at >= options_.progress_interval) request_progress(id);
}

/// While the budget is used up, those that have read nothing for longest end early, until it has room.
void WatchHub::end_unread(Instant now) {
  std::erase_if(streams_read_at_, [&](const auto& it) { return now - it.second >= options_.unread_timeout; });
  std::set<std::pair<Instant, WatchId>> stalled;
  for (auto& [id, watcher] : watchers_) {
    if (!watcher.sent) continue;
    const auto stream = streams_read_at_.find(watcher.stream());
    const Instant since =
        std::max(watcher.sent_at, stream == streams_read_at_.end() ? Instant{} : stream->second);
    if (now - since >= std::min(options_.unread_timeout, kUnreadTimeoutWhenFull)) stalled.emplace(since, id);
  }
  for (const auto& [since, id] : stalled) {
    if (now - since < options_.unread_timeout && !is_full()) break;
    const Error unread{ErrorCode::Overloaded,
                       "the client stopped reading; resume the watch from its last cursor"};
    output_.ends.push_back({id, watchers_.at(id).error.value_or(unread)});
    remove(id);
  }
}

WatchOutput WatchHub::take(Instant now) {
  for (const WatchId stream : std::exchange(reading_streams_, {})) streams_read_at_[stream] = now;
  if (now >= sweep_at_) sweep(now);
  for (const WatchId id : std::exchange(changed_, {}))
    if (Watcher* watcher = find(id)) serve(*watcher, now);
  start_catch_ups(now);
  if (!watchers_.empty())
    sweep_at_ = std::min(sweep_at_, now + std::min(kSweepInterval, options_.progress_interval));
  return std::exchange(output_, {});
}

}  // namespace pawl::client
