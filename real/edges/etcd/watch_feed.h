#pragma once
// Passes the events of the adapter's watches to its coroutines.

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "real/api/watch_driver.h"

namespace pawl::real::etcd {

class Subscriber;

class WatchFeed {
 public:
  WatchFeed(Loop& loop, api::Gateway& gateway);

  void set_options(const client::WatchOptions& options) { driver_.hub().set_options(options); }
  /// As etcd's events.
  static std::vector<api::StreamReplyPtr> messages_of(std::span<const client::EventPtr> events);

 private:
  friend class Subscriber;

  Loop& loop_;
  api::WatchDriver driver_;
  std::map<client::WatchId, Subscriber*> subscribers_;
  client::WatchId last_id_;
};

/// A batch of events or, with `error`, the end of the watch.
struct Delivery {
  client::WatchBatch batch;
  std::optional<Error> error{};
};

/// The watches of one call. Each has at most one batch waiting here, which has whole revisions.
class Subscriber {
 public:
  Subscriber(WatchFeed& feed, Signal& delivered) : feed_(feed), delivered_(delivered) {}
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;
  ~Subscriber();

  client::WatchId add(const store::KeyRange& range, std::uint64_t from_revision, bool with_previous,
                      bool may_read_stale);
  void remove(client::WatchId id);
  /// Every watch gets a batch, even an empty one.
  void request_progress();
  /// A batch counts against the hub's memory until the next take(), so call it once the batch is sent.
  std::optional<Delivery> take();
  /// The hub dropped a watch because its batch was not taken.
  bool has_overflowed() const { return has_overflowed_; }

 private:
  friend class WatchFeed;

  void deliver(Delivery delivery);

  WatchFeed& feed_;
  Signal& delivered_;
  /// The first watch that it has had.
  client::WatchId stream_;
  std::set<client::WatchId> ids_;
  std::deque<Delivery> deliveries_;
  std::optional<client::WatchId> taken_;
  bool has_overflowed_ = false;
};

}  // namespace pawl::real::etcd
