#pragma once
// Runs a WatchHub on the adapter's thread, and passes its output to coroutines.

#include <deque>
#include <map>
#include <optional>
#include <set>

#include "core/client/watch_hub.h"
#include "real/api/gateway.h"
#include "real/edges/etcd/task.h"

namespace pawl::real::etcd {

class Subscriber;

class WatchFeed {
 public:
  WatchFeed(Loop& loop, api::Gateway& gateway) : loop_(loop), gateway_(gateway) {}

  void set_options(const client::WatchOptions& options) { hub_.set_options(options); }

 private:
  friend class Subscriber;

  void schedule_flush();
  void flush();
  Detached poll(client::WatchPoll request);

  Loop& loop_;
  api::Gateway& gateway_;
  /// The node routes the polls of a named space, so the real number of groups does not matter.
  client::WatchHub hub_{1};
  std::map<client::WatchId, Subscriber*> subscribers_;
  client::WatchId last_id_;
  bool is_flush_scheduled_ = false;
  Instant timer_at_ = kNever;
};

/// A batch of events or, with `error`, the end of the watch.
struct Delivery {
  client::WatchBatch batch;
  std::optional<Error> error{};
};

/// The watches of one call. Each has at most one batch waiting here.
class Subscriber {
 public:
  Subscriber(WatchFeed& feed, Signal& delivered) : feed_(feed), delivered_(delivered) {}
  Subscriber(const Subscriber&) = delete;
  Subscriber& operator=(const Subscriber&) = delete;
  ~Subscriber();

  client::WatchId add(const store::KeyRange& range, std::uint64_t from_revision, bool with_previous);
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
  std::set<client::WatchId> ids_;
  std::deque<Delivery> deliveries_;
  std::optional<client::WatchId> taken_;
  bool has_overflowed_ = false;
};

}  // namespace pawl::real::etcd
