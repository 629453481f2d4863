#pragma once
// The one way from gRPC and REST calls to the node. It owns a thread for watches and timers, so that fan-out
// does not delay the node's loop. Thread-safe.

#include <atomic>
#include <expected>
#include <functional>
#include <memory>

#include "core/client/watch_selection.h"
#include "real/api/call.h"
#include "real/api/open_transactions.h"
#include "real/scripts/runner.h"

namespace pawl::real::backup {
class Source;
}

namespace pawl::real::api {

/// NotLeader, which gRPC reports as UNAVAILABLE, so that clients and proxies try another node.
Error still_starting();

class Gateway {
 public:
  struct Settings {
    /// Events that all watchers together have not read yet.
    std::uint64_t watch_bytes_max = 0;
    Duration unread_timeout;
  };

  Gateway();
  ~Gateway();

  void change(const Settings& settings);
  /// Until then, calls fail with still_starting(). `edge` must live until stop(), or until all calls have
  /// ended.
  void open(Edge& edge) { edge_.store(&edge, std::memory_order_release); }
  /// Call before open(). `source` must live as long as the edge.
  void serve_backups(backup::Source& source) { backups_ = &source; }
  /// Null before open().
  backup::Source* backups() const { return edge() == nullptr ? nullptr : backups_; }
  /// Null before open().
  Edge* edge() const { return edge_.load(std::memory_order_acquire); }
  FeatureLevel feature_level() const { return edge() == nullptr ? kOldestLevel : edge()->feature_level(); }
  /// Ends all watches and scripts with ShuttingDown, and refuses new ones.
  void retire();
  /// Joins the thread. Streams that are still open never finish.
  void stop();

  using Rule = std::function<auth::Denial(const auth::User*)>;
  using StartStream = std::function<Cancel(std::shared_ptr<ReplySink>)>;

  auth::Access& access() const { return access_; }
  /// Passes on the caller if `rule` allows it, and otherwise the error, which is logged.
  void require(const CallContext& context, Rule rule, auth::Identified done) const;
  /// Runs a stream for as long as `rule` allows its caller.
  Cancel guard(const CallContext& context, Rule rule, std::shared_ptr<ReplySink> sink, StartStream start);
  /// For the node's own requests, and for a caller whose rights have been checked.
  void submit_unchecked(wire::ApiAsk ask, std::function<void(Answered)> done, Instant deadline = kNever,
                        CallerPtr caller = nullptr) const;

  // As in Edge, with the caller's rights. The status needs none.
  void submit(const CallContext& context, wire::ApiAsk ask, std::function<void(Answered)> done) const;
  void status(const CallContext& context, std::function<void(std::expected<NodeStatus, Error>)> done) const;
  void order(const CallContext& context, Order order, std::function<void(Ordered)> done) const;

  /// Writes WatchReply messages to `sink`.
  Cancel watch(const CallContext& context, client::WatchSpec spec, std::shared_ptr<ReplySink> sink);
  /// The same for a sink that leaves out the keys which the caller may not read.
  Cancel watch_as_any_user(const CallContext& context, client::WatchSpec spec,
                           std::shared_ptr<ReplySink> sink);
  /// As scripts::Submission. The jobs' reads and their commit go through submit(), with `context`.
  void run_scripts(const CallContext& context, std::vector<scripts::JobPtr> jobs, scripts::Runner::Done done);
  scripts::Runner& script_runner() { return script_runner_; }
  OpenTransactions& open_transactions() { return open_transactions_; }
  /// Runs `task` on the gateway's thread.
  void run_after(Duration delay, std::function<void()> task);

 private:
  struct Worker;

  /// Passes the caller on to `done` as require() does.
  auth::Identified checked_by(const CallContext& context, Rule rule, auth::Identified done) const;
  StartStream watch_starter(client::WatchSpec spec);

  backup::Source* backups_ = nullptr;
  std::atomic<Edge*> edge_ = nullptr;
  mutable auth::Access access_;
  OpenTransactions open_transactions_;
  std::unique_ptr<Worker> worker_;
  scripts::Runner script_runner_;
};

}  // namespace pawl::real::api
