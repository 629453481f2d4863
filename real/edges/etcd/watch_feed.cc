#include "real/edges/etcd/watch_feed.h"

#include "real/base/clock.h"
#include "real/edges/etcd/keys.h"

namespace pawl::real::etcd {

void WatchFeed::schedule_flush() {
  if (!std::exchange(is_flush_scheduled_, true)) loop_.post([this] { flush(); });
}

void WatchFeed::flush() {
  is_flush_scheduled_ = false;
  const Instant now = read_monotonic();
  client::WatchOutput output = hub_.take(now);
  for (client::WatchBatch& batch : output.batches) {
    Subscriber* subscriber = subscribers_.at(batch.watcher);
    subscriber->deliver({std::move(batch)});
  }
  for (const client::WatchEnd& end : output.ends)
    if (const auto found = subscribers_.find(end.watcher); found != subscribers_.end())
      found->second->deliver({{.watcher = end.watcher, .events = {}, .cursor = {}}, end.error});
  for (client::WatchPoll& request : output.polls) poll(std::move(request));
  if (hub_.wake_at() >= timer_at_) return;
  timer_at_ = hub_.wake_at();
  loop_.post_after(timer_at_ - now, [this, due = timer_at_] {
    if (timer_at_ != due) return;
    timer_at_ = kNever;
    schedule_flush();
  });
}

Detached WatchFeed::poll(client::WatchPoll request) {
  Completion<Answered> completion(loop_);
  gateway_.submit_unchecked({std::move(request.query), node::WhenNotLeader::Forward}, completion.callback());
  const Answered answered = co_await completion.get();
  hub_.polled(request.id, answered.outcome, read_monotonic());
  schedule_flush();
}

Subscriber::~Subscriber() {
  while (!ids_.empty()) remove(*ids_.begin());
}

client::WatchId Subscriber::add(const store::KeyRange& range, std::uint64_t from_revision,
                                bool with_previous) {
  const client::WatchId id = feed_.last_id_ = feed_.last_id_.next();
  auto spec = request_for<client::WatchSpec>(range);
  spec.from_revision = from_revision;
  spec.with_previous = with_previous;
  ids_.insert(id);
  feed_.subscribers_.emplace(id, this);
  feed_.hub_.add(id, std::move(spec), read_monotonic());
  feed_.schedule_flush();
  return id;
}

void Subscriber::remove(client::WatchId id) {
  ids_.erase(id);
  feed_.subscribers_.erase(id);
  feed_.hub_.remove(id);
}

void Subscriber::request_progress() {
  for (const client::WatchId id : ids_) feed_.hub_.request_progress(id);
  feed_.schedule_flush();
}

void Subscriber::deliver(Delivery delivery) {
  if (delivery.error && delivery.error->code == ErrorCode::Overloaded) has_overflowed_ = true;
  deliveries_.push_back(std::move(delivery));
  delivered_.notify();
}

std::optional<Delivery> Subscriber::take() {
  if (taken_) {
    feed_.hub_.acknowledge(*std::exchange(taken_, std::nullopt));
    feed_.schedule_flush();
  }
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
