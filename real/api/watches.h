#pragma once
// Runs the node's WatchHub on an event loop: submits its polls and writes its batches. The public functions
// are thread-safe.

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <map>
#include <optional>

#include "core/client/watch_hub.h"
#include "real/api/gateway.h"

namespace pawl::real::api {

class Watches {
 public:
  Watches(Gateway& gateway, boost::asio::io_context& loop) : gateway_(gateway), loop_(loop) {}

  Cancel start(client::WatchSpec spec, std::shared_ptr<ReplySink> sink);
  void change(const client::WatchOptions& options);
  void retire();

 private:
  /// Runs `input` on the loop. One flush() follows all inputs that are queued together.
  void post(std::function<void()> input);
  void add(client::WatchId id, client::WatchSpec spec);
  void finish(client::WatchId id, const std::optional<Error>& error);
  void flush();

  Gateway& gateway_;
  boost::asio::io_context& loop_;
  boost::asio::steady_timer timer_{loop_};
  Instant timer_at_ = kNever;
  std::atomic<std::uint64_t> last_id_ = 0;
  client::WatchOptions options_;
  /// Made once the number of groups is known.
  std::optional<client::WatchHub> hub_;
  std::map<client::WatchId, std::shared_ptr<ReplySink>> sinks_;
  bool is_flush_posted_ = false;
  bool is_retired_ = false;
};

}  // namespace pawl::real::api
