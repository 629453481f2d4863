#pragma once
// The watches of the gRPC and REST ports, as streams of WatchReply. The public functions are thread-safe.

#include <atomic>
#include <map>
#include <optional>

#include "real/api/watch_driver.h"

namespace pawl::real::api {

class Watches {
 public:
  Watches(Gateway& gateway, Loop& loop);

  Cancel start(client::WatchSpec spec, std::shared_ptr<ReplySink> sink);
  void change(const client::WatchOptions& options);
  void retire();

 private:
  void add(client::WatchId id, client::WatchSpec spec);
  void finish(client::WatchId id, const std::optional<Error>& error);
  void send(client::WatchBatch batch);

  Gateway& gateway_;
  Loop& loop_;
  std::atomic<std::uint64_t> last_id_ = 0;
  client::WatchOptions options_;
  /// Made once the number of groups is known.
  std::optional<WatchDriver> driver_;
  std::map<client::WatchId, std::shared_ptr<ReplySink>> sinks_;
  client::WatchBatch last_batch_;
  StreamReplyPtr last_reply_;
  bool is_retired_ = false;
};

}  // namespace pawl::real::api
