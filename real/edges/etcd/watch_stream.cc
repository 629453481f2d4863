#include "real/edges/etcd/watch_stream.h"

#include <fmt/format.h>

#include <algorithm>

#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/serializable.h"
#include "real/edges/etcd/task_group.h"

namespace pawl::real::etcd {
namespace {

constexpr std::int64_t kNoWatchId = -1;
constexpr std::size_t kFragmentBytes = 1536U << 10U;
constexpr std::size_t kWatchRequestsPerRead = 256;
/// Just below the interval of the hub's empty batches.
constexpr Duration kNotifyInterval = milliseconds(4500);
constexpr KnownStatus kWatchOverflow{Code::Unavailable, "pawl: this node's watch buffers are full"};

bool is_denial(const Status& status) {
  return status == kPermissionDenied || status == kInvalidToken || status == kNoUser;
}

/// As Go prints a gRPC error. Clients compare this text.
std::string cancel_reason(const Status& denial) {
  const char* code = denial == kPermissionDenied ? "PermissionDenied" : "InvalidArgument";
  return fmt::format("rpc error: code = {} desc = {}", denial == kInvalidToken ? "Unauthenticated" : code,
                     denial.message);
}

pb::WatchResponse watch_response(std::int64_t id, std::uint64_t revision) {
  pb::WatchResponse response;
  response.set_watch_id(id);
  set_revision(response, revision);
  return response;
}

/// If a transaction changes a key twice, etcd reports the value before the transaction both times.
void hide_intermediate_values(std::vector<client::EventPtr>& events) {
  const auto revision = [](const client::EventPtr& it) { return it->event.entry->revision; };
  const auto follows_itself = [&](const client::EventPtr& it) {
    return it->event.previous && it->event.previous->revision == revision(it);
  };
  if (std::ranges::none_of(events, follows_itself)) return;
  std::map<std::pair<std::uint64_t, std::string_view>, const store::Event*> first_changes;
  for (client::EventPtr& it : events) {
    const auto [first, is_first] =
        first_changes.try_emplace({revision(it), it->event.entry->key}, &it->event);
    if (is_first || !it->event.previous) continue;
    client::SharedEvent own{it->event};
    own.event.previous = first->second->previous;
    it = std::make_shared<const client::SharedEvent>(std::move(own));
  }
}

/// How many of the events fit into the next fragment. The first one always does.
std::size_t fragment_length(std::span<const client::EventPtr> events) {
  std::size_t count = 0;
  for (std::size_t bytes = 0; count < events.size(); ++count) {
    bytes += encoded_size(events[count]->event);
    if (count > 0 && bytes > kFragmentBytes) break;
  }
  return count;
}

class WatchStream {
 public:
  explicit WatchStream(Context& context)
      : context_(context), call_(*context.call), subscriber_(context.backend.feed, call_.changed()) {}

  Task<Status> run() {
    TaskGroup parts(context_.backend.loop);
    parts.start(finish_on_error(read_requests()));
    parts.start(finish_on_error(send_events()));
    parts.start(poll_progress());
    co_return co_await parts.join();
  }

 private:
  struct Watch {
    explicit Watch(Budget& budget) : memory(budget) {}

    /// An estimate that includes the state in the hub.
    std::size_t base_bytes() const { return 1024 + 3 * (range.start.size() + range.end.size()); }

    std::int64_t id = 0;
    store::KeyRange range;
    bool wants_puts = true;
    bool wants_deletions = true;
    bool wants_progress = false;
    bool wants_fragments = false;
    /// All events up to this revision are sent.
    std::uint64_t complete = 0;
    /// As the client gave it. No progress is reported before it.
    std::uint64_t start_revision = 0;
    Reservation memory;
    Instant sent_at;
  };

  Task<Status> finish_on_error(Task<Status> part) {
    Status status = co_await std::move(part);
    // Clients give up a watch after these two errors, and resume it after other UNAVAILABLE ones.
    if (status == kNoLeader && !call_.metadata().requires_leader) status = kLeaderChanged;
    if (status == kTooManyRequests) status = kWatchOverflow;
    if (!status.ok()) call_.finish(status);
    co_return status;
  }

  /// The watches go on after the last request.
  Task<Status> read_requests() {
    const Status login = co_await identify(context_);
    if (!login.ok() && !is_denial(login)) co_return login;
    if (!login.ok()) call_.refuse_large_requests();
    pb::WatchRequest next;
    while (co_await call_.read(next)) {
      std::vector<pb::WatchRequest> requests;
      do {
        requests.emplace_back().Swap(&next);
      } while (requests.size() < kWatchRequestsPerRead && call_.try_read(next) == Call::Input::Ready);
      store::SpaceReply space;
      bool is_stale = false;
      if (Status status = co_await read_space_for_watch(context_, space, is_stale); !status.ok())
        co_return status;
      const Status identity = co_await identify(context_);
      if (!identity.ok() && !is_denial(identity)) co_return identity;
      if (identity.ok() && !call_.begin_watch()) co_return kOk;
      for (const pb::WatchRequest& request : requests) {
        if (request.has_create_request()) create(request.create_request(), space, identity, is_stale);
        if (request.has_cancel_request())
          cancel(watch_response(request.cancel_request().watch_id(), space.revision));
        if (request.has_progress_request()) request_progress(space.revision);
      }
    }
    co_return kOk;
  }

  /// Empty if the watch can be created.
  std::string refusal(const pb::WatchCreateRequest& request, const store::KeyRange& range,
                      const Status& identity) const {
    if (!identity.ok()) return cancel_reason(identity);
    if (!context_.permits(auth::Right::Read, range)) return cancel_reason(kPermissionDenied);
    if (request.start_revision() < 0) return std::string(kCompacted.message);
    if (!request.range_end().empty() && range.start == range.end) return "mvcc: watcher range is empty";
    if (request.watch_id() != 0 && feed_ids_.contains(request.watch_id()))
      return "mvcc: duplicate watch ID provided on the WatchStream";
    return {};
  }

  void create(const pb::WatchCreateRequest& request, const store::SpaceReply& space, const Status& identity,
              bool is_stale) {
    const store::KeyRange range =
        key_range(std::max(request.key(), std::string(1, '\0')), request.range_end());
    pb::WatchResponse response = watch_response(kNoWatchId, space.revision);
    response.set_created(true);
    response.set_cancel_reason(refusal(request, range, identity));
    response.set_canceled(!response.cancel_reason().empty());
    if (response.canceled()) return context_.send(response);
    if (const Budget& budget = context_.backend.watch_budget;
        budget.used >= budget.limit && !watches_.empty())
      return call_.finish(kWatchOverflow);

    const std::uint64_t start = request.start_revision() == 0
                                    ? space.revision + 1
                                    : static_cast<std::uint64_t>(request.start_revision());
    const client::WatchId feed_id = subscriber_.add(range, start, request.prev_kv(), is_stale);
    Watch& watch = watches_.try_emplace(feed_id, context_.backend.watch_budget).first->second;
    watch.id = request.watch_id() != 0 ? request.watch_id() : take_free_id();
    watch.range = range;
    watch.wants_puts = std::ranges::count(request.filters(), pb::WatchCreateRequest::NOPUT) == 0;
    watch.wants_deletions = std::ranges::count(request.filters(), pb::WatchCreateRequest::NODELETE) == 0;
    watch.wants_progress = request.progress_notify();
    watch.wants_fragments = request.fragment();
    watch.complete = start - 1;
    watch.start_revision = static_cast<std::uint64_t>(request.start_revision());
    watch.memory.set(watch.base_bytes());
    feed_ids_.emplace(watch.id, feed_id);
    response.set_watch_id(watch.id);
    note_sent(watch, space.revision);
    context_.send(response);
  }

  std::int64_t take_free_id() {
    while (feed_ids_.contains(next_id_)) ++next_id_;
    return next_id_++;
  }

  void cancel(pb::WatchResponse response) {
    const auto entry = feed_ids_.extract(response.watch_id());
    if (entry.empty()) return;
    subscriber_.remove(entry.mapped());
    watches_.erase(entry.mapped());
    response.set_canceled(true);
    context_.send(response);
  }

  Task<Status> send_events() {
    while (call_.is_open()) {
      Status identity;
      if (!watches_.empty()) identity = co_await identify(context_);
      if (!identity.ok() && !is_denial(identity)) co_return identity;
      if (subscriber_.has_overflowed()) co_return kWatchOverflow;
      while (!call_.is_congested()) {
        std::optional<Delivery> delivery = subscriber_.take();
        if (!delivery) break;
        if (Status status = handle(*delivery, identity); !status.ok()) co_return status;
      }
      report_progress();
      if (call_.is_open()) co_await call_.changed().wait();
    }
    co_return kOk;
  }

  Status handle(Delivery& delivery, const Status& identity) {
    Watch& watch = watches_.at(delivery.batch.watcher);
    const bool is_permitted = identity.ok() && context_.permits(auth::Right::Read, watch.range);
    if (is_permitted && !delivery.error) {
      forward(watch, delivery.batch);
      return kOk;
    }
    pb::WatchResponse response = watch_response(watch.id, 0);
    if (!is_permitted) {
      response.set_cancel_reason(cancel_reason(identity.ok() ? Status(kPermissionDenied) : identity));
    } else if (delivery.error->code == ErrorCode::Compacted) {
      response.set_compact_revision(as_signed(delivery.error->revision));
    } else {
      return status_of(*delivery.error);
    }
    cancel(std::move(response));
    return kOk;
  }

  void forward(Watch& watch, const client::WatchBatch& batch) {
    std::vector<client::EventPtr> events = batch.events();
    watch.complete = batch.complete_revision;
    hide_intermediate_values(events);
    std::erase_if(events, [&](const client::EventPtr& it) {
      return !(it->event.deleted ? watch.wants_deletions : watch.wants_puts);
    });
    const bool is_progress_due = watch.wants_progress && watch.complete >= watch.start_revision &&
                                 context_.backend.loop.monotonic() - watch.sent_at >= kNotifyInterval;
    if (!events.empty() || is_progress_due) send_batch(watch, events);
  }

  void send_batch(Watch& watch, std::span<const client::EventPtr> events) {
    do {
      const std::size_t count = watch.wants_fragments ? fragment_length(events) : events.size();
      auto messages = WatchFeed::messages_of(events.first(count));
      events = events.subspan(count);
      auto response = std::make_unique<pb::WatchResponse>(watch_response(watch.id, watch.complete));
      response->set_fragment(!events.empty());
      response->mutable_header()->MergeFrom(context_.backend.header);
      note_sent(watch, watch.complete);
      call_.send_events(api::StreamReply(std::move(response), std::move(messages)));
    } while (!events.empty());
  }

  void note_sent(Watch& watch, std::uint64_t revision) {
    watch.sent_at = context_.backend.loop.monotonic();
    newest_sent_ = std::max(newest_sent_, revision);
  }

  void request_progress(std::uint64_t revision) {
    if (progress_requests_.size() == kWatchRequestsPerRead) progress_requests_.pop_back();
    progress_requests_.push_back(revision);
    report_progress();
    call_.changed().notify();
  }

  /// Clients resume every watch after the reported revision, so no watch may be behind it or ahead of it.
  void report_progress() {
    for (; !progress_requests_.empty(); progress_requests_.pop_front()) {
      const std::uint64_t revision = std::max(progress_requests_.front(), newest_sent_);
      // As on etcd, such a request gets no response.
      if (std::ranges::any_of(watches_, [&](const auto& it) { return revision < it.second.start_revision; }))
        continue;
      if (std::ranges::any_of(watches_, [&](const auto& it) { return it.second.complete < revision; }))
        return;
      pb::WatchResponse response = watch_response(kNoWatchId, revision);
      context_.send(response);
    }
  }

  /// The hub does not announce revisions without matching events, so it is asked until it has caught up.
  Task<Status> poll_progress() {
    Duration delay;
    while (call_.is_open()) {
      report_progress();
      if (progress_requests_.empty()) {
        delay = {};
        co_await call_.changed().wait();
      } else {
        subscriber_.request_progress();
        delay = std::min(delay + milliseconds(1), milliseconds(20));
        co_await Sleep(context_.backend.loop, delay);
      }
    }
    co_return kOk;
  }

  Context& context_;
  Call& call_;
  Subscriber subscriber_;
  std::map<client::WatchId, Watch> watches_;
  std::map<std::int64_t, client::WatchId> feed_ids_;
  std::int64_t next_id_ = 0;
  std::uint64_t newest_sent_ = 0;
  /// The revision at which each unanswered request arrived.
  std::deque<std::uint64_t> progress_requests_;
};

}  // namespace

Task<Status> serve_watches(Context& context) {
  WatchStream stream(context);
  co_return co_await stream.run();
}

}  // namespace pawl::real::etcd
