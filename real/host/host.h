#pragma once
// The real host: one thread, one loop, one node. All that comes in during one turn of the loop (peers'
// frames, requests of every edge, the disk's progress, the timer) enters the node as one step; then its
// effects are performed. Everything here belongs to the loop's thread unless it says otherwise.

#include <atomic>
#include <boost/asio/io_context.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/address.h"
#include "core/base/member_id.h"
#include "core/node/node.h"
#include "core/wire/entry_cache.h"
#include "core/wire/frame.h"
#include "real/base/log.h"
#include "real/base/random_choices.h"
#include "real/host/busy_signal.h"
#include "real/host/client_requests.h"
#include "real/host/clock_watch.h"
#include "real/host/edge.h"
#include "real/host/event_log.h"
#include "real/host/host_settings.h"
#include "real/host/inbox.h"
#include "real/host/level_gate.h"
#include "real/host/limit_usage.h"
#include "real/host/mail.h"
#include "real/host/meter.h"
#include "real/host/node_status.h"
#include "real/host/node_storage.h"
#include "real/host/pacing.h"
#include "real/host/peer_sender.h"
#include "real/host/readiness.h"
#include "real/host/request_tracer.h"

namespace pawl::real {

/// An edge that lives in the loop.
class TurnHook {
 public:
  virtual ~TurnHook() = default;
  /// The last moment to ask something in this turn.
  virtual void before_step() = 0;
  /// The turn's answers are given; `now` is when the step began.
  virtual void after_step(Instant now) = 0;
  /// When it wants a turn at the latest, for deadlines of its own.
  virtual Instant wake_at() const { return kNever; }
  /// Asked while the node retires: whether answers are still on their way to clients.
  virtual bool is_drained() const = 0;
  /// Of its own limits.
  virtual void add_fills(std::vector<Fill>& /*fills*/) const {}
  virtual void add_status(NodeStatus& /*status*/) const {}
  /// The group's changes so far are on their way to the checkpoint.
  virtual void on_checkpoint(GroupId /*group*/) {}
};

class Host final : public Edge {
 public:
  /// `options` are those of the whole node (shares.h), and `boots` those of all its groups. `failed` is
  /// called when the disk failed and what the node led is handed over, as far as it can be: nothing may carry
  /// on.
  Host(boost::asio::io_context& loop, HostSettings settings, const node::Options& options,
       std::vector<node::Boot> boots, Store& store, const Log& log, std::function<void(Failure)> failed);

  /// Call it before anything else.
  void connect(Mail& mail) { mail_ = &mail; }
  /// The cluster is born, by these members; from now on the node is `self`, if they take it for one. Until
  /// then it is none and refuses requests; so far nothing was written.
  void begin(NodeId self, raft::Configuration members, std::uint64_t groups);
  void add(TurnHook& hook) { hooks_.push_back(&hook); }

  /// Turns the loop until the node has retired, then makes everything durable and answers whoever still
  /// waits.
  void run();

  /// From now on the status says that the node is shutting down and not ready. It still serves.
  void announce_shutdown() { is_shutdown_announced_ = true; }
  /// Hands leadership over, finishes what is under way, at most for kRetireMax; then run() returns.
  void retire(std::string_view why = "shutdown requested");
  /// The disk failed, or what it holds is wrong: the node hands over and ends. Any thread.
  void fail(Failure failure);
  /// As RowWriter::flush. Any thread.
  void flush_checkpoint(std::function<void()> done) { storage_.flush_checkpoint(std::move(done)); }

  /// Asks the node in this turn, or in the next one that pays (Pacing).
  void ask(Waiter waiter, node::Ask&& content, node::WhenNotLeader when_not_leader, Origin origin) {
    waiter.since = woke_at_;
    requests_.ask(waiter, std::move(content), when_not_leader, kNever, std::move(origin));
  }
  /// A read for the node's own purposes, which the request metrics leave out.
  void ask_unmetered(Waiter waiter, machine::Query query) {
    waiter.since = kNever;
    requests_.ask(waiter, std::move(query), node::WhenNotLeader::Forward, kNever, {});
  }
  /// Whether so much was asked in this turn that clients should wait for the next.
  bool is_full() const { return requests_.is_full(); }
  /// `lead` is called once, at the end of the first turn in which a cluster of one leads, or at once in any
  /// other: who can answer soon lets clients in then.
  void when_it_can_serve(std::function<void()> lead) { can_serve_ = std::move(lead); }
  /// A peer's messages enter in this turn.
  void receive(wire::ReceivedEnvelope envelope);
  /// A peer's message has been arriving since that time. Returns false if that is too short to tell the node.
  bool note_arriving_bytes(NodeId peer, Instant since);
  /// A peer's machine says that the peer's process is not there; the node learns it in this turn.
  void peer_gone(NodeId peer) { inputs_.emplace_back(node::PeerGone{peer}); }
  NodeStatus status() const;
  /// Of group 0, whose members are the cluster's.
  const raft::Raft& raft() const { return node_.group(kFirstGroup).raft(); }
  /// kNobody if this node does not know.
  NodeId leader_of(GroupId group) const { return node_of(node_.group(group).raft().leader()); }
  /// How many nodes hold each group, if there are so many.
  std::uint64_t replicas() const { return group_count() > 1 ? node_.placement().replicas() : kNodesMax; }
  std::uint64_t group_count() const { return node_.group_count(); }
  FeatureLevel highest_level() const { return node_.highest_level(); }
  FeatureLevel directory_level() const { return mail_->lineage().directory_level; }
  /// How long requests wait for the first election.
  Duration leader_wait() const { return options_.raft.election_timeout * 4; }
  /// Whether requests wait until the level of the data directory is logged.
  bool awaits_level() const { return level_gate_.is_closed(); }
  const node::Group& group(GroupId id) const { return node_.group(id); }
  const node::Node& node() const { return node_; }
  void keep_entries_after(GroupId id, LogIndex index) { node_.keep_entries_after(id, index); }
  void set_volume(const node::Volume& volume) { node_.set_volume(volume); }
  const node::DiskQuota& disk_quota() const { return node_.disk_quota(); }
  const Meter& meter() const { return meter_; }
  void wait_for_leaders(Duration patience) { meter_.wait_for_leaders(patience); }
  /// Requests that take at least so long are kept in activity().
  void set_slow_time(Duration time) { activity_.set_slow_time(time); }
  ClientAddresses client_addresses(NodeId member) const {
    return client_addresses_of(member, settings_, *mail_);
  }

  void set_mark(std::string mark);

  // Edge; any thread.
  std::string mark() const override;
  FeatureLevel feature_level() const override { return feature_level_; }
  void submit(node::Ask content, node::WhenNotLeader when_not_leader, Instant deadline, CallerPtr caller,
              std::function<void(Answered)> done) override;
  Activity& activity() override { return activity_; }
  void status(std::function<void(NodeStatus)> done) override;
  void order(Order order, std::function<void(Ordered)> done) override;

 private:
  bool turn();
  void gather();
  bool run_handlers();
  void empty_inbox();
  bool admit_requests(Instant now);
  void step(Now now);
  void signal_busy();
  void note_write(const node::NodeWrite& write);
  void react_to(const node::GroupEvents& happened);
  void expect_level();
  void follow_members();
  Ordered obey(const Order& order);
  bool is_alone() const;
  bool is_retired(Instant now) const;
  void take_failure(Failure failure);
  void leave();

  boost::asio::io_context& loop_;
  HostSettings settings_;
  Log log_;
  RandomChoices choices_;
  /// Of the whole node, and of each group.
  node::Options whole_options_;
  node::Options options_;
  node::Node node_;
  std::vector<node::Input> inputs_;
  /// Empty between steps.
  std::vector<node::Input> stepping_inputs_;
  std::function<void(Failure)> failed_;
  std::optional<Failure> failure_;
  Mail* mail_ = nullptr;
  std::vector<TurnHook*> hooks_;
  Meter meter_;
  Pacing pacing_;
  wire::EntryCache cache_;
  Inbox inbox_;
  NodeStorage storage_;
  PeerSender sender_;
  Activity activity_;
  DeletionLog deletions_{node_, log_};
  RequestTracer tracer_{meter_, activity_, deletions_};
  ClientRequests requests_;
  EventLog events_;
  bool is_shutdown_announced_ = false;
  bool has_left_ = false;
  Instant wake_at_;
  /// When this turn began.
  Instant woke_at_;
  /// The members that are followed, and those of them that were committed; none voted: not yet.
  raft::Configuration followed_;
  raft::Configuration followed_settled_;
  std::optional<Instant> retire_until_;
  std::function<void()> can_serve_;
  /// The write with which the folder is current; 0: none yet.
  PersistSeq current_with_;
  LevelGate level_gate_;
  std::atomic<FeatureLevel> feature_level_ = node_.highest_level();
  mutable std::mutex mark_mutex_;
  std::string mark_;
  Readiness readiness_;
  RetentionWatch retention_;
  ClockWatch clock_watch_;
  /// As it was when the node left; from then on any thread may look at it.
  NodeStatus last_status_;
  node::Pulse busy_pulse_ = node_.busy_pulse();
  /// Last, because its thread uses the other members.
  BusySignal busy_signal_{options_.raft.heartbeat_interval, [this] { signal_busy(); }};
};

}  // namespace pawl::real
