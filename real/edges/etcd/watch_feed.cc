#include "real/edges/etcd/watch_feed.h"

#include "real/api/shared_events.h"
#include "real/edges/etcd/keys.h"

namespace pawl::real::etcd {

namespace {

api::StreamReplyPtr event_message(const store::Event& event) {
  pb::Event message;
  message.set_type(event.deleted ? pb::Event::DELETE : pb::Event::PUT);
  *message.mutable_kv() = key_value(*event.entry);
  if (event.previous) *message.mutable_prev_kv() = key_value(*event.previous);
  return api::stream_reply(std::move(message));
}

}  // namespace

/// The node routes the polls of a named space, so the real number of groups does not matter.
WatchFeed::WatchFeed(Loop& loop, api::Gateway& gateway)
    : loop_(loop),
      driver_(
          loop, gateway, client::WatchHub({.groups = 1}),
          [this](client::WatchBatch batch) {
            Subscriber* subscriber = subscribers_.at(batch.watcher);
            subscriber->deliver({std::move(batch)});
          },
          [this](const client::WatchEnd& end) {
            if (const auto found = subscribers_.find(end.watcher); found != subscribers_.end())
              found->second->deliver({{.watcher = end.watcher, .lists = {}, .cursor = {}}, end.error});
          }) {}

std::vector<api::StreamReplyPtr> WatchFeed::messages_of(std::span<const client::EventPtr> events) {
  return api::messages_of(events, event_message);
}

Subscriber::~Subscriber() {
  while (!ids_.empty()) remove(*ids_.begin());
}

client::WatchId Subscriber::add(const store::KeyRange& range, std::uint64_t from_revision, bool with_previous,
                                bool may_read_stale) {
  const client::WatchId id = feed_.last_id_ = feed_.last_id_.next();
  auto spec = request_for<client::WatchSpec>(range);
  spec.from_revision = from_revision;
  spec.with_previous = with_previous;
  spec.may_read_stale = may_read_stale;
  spec.whole_revisions = true;
  if (stream_ == client::WatchId{}) stream_ = id;
  spec.shared_stream = stream_;
  ids_.insert(id);
  feed_.subscribers_.emplace(id, this);
  feed_.driver_.hub().add(id, std::move(spec), feed_.loop_.monotonic());
  return id;
}

void Subscriber::remove(client::WatchId id) {
  ids_.erase(id);
  feed_.subscribers_.erase(id);
  feed_.driver_.hub().remove(id);
}

void Subscriber::request_progress() {
  for (const client::WatchId id : ids_) feed_.driver_.hub().request_progress(id);
}

void Subscriber::deliver(Delivery delivery) {
  if (delivery.error && delivery.error->code == ErrorCode::Overloaded) has_overflowed_ = true;
  deliveries_.push_back(std::move(delivery));
  delivered_.notify();
}

std::optional<Delivery> Subscriber::take() {
  if (taken_) feed_.driver_.hub().acknowledge(*std::exchange(taken_, std::nullopt));
  while (!deliveries_.empty()) {
    Delivery delivery = std::move(deliveries_.front());
    deliveries_.pop_front();
    if (!ids_.contains(delivery.batch.watcher)) continue;
    taken_ = delivery.batch.watcher;
    return delivery;
  }
  return std::nullopt;
}

}  // namespace pawl::real::etcd
