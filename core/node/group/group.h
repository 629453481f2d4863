#pragma once
// One group on one node: a log, the state that comes of it, and who waits for either. Like its node
// (core/node/node.h) it is a function from what happened to what must be done. It knows no other group.
//
//   inputs -> admission -> Raft (one entry for all requests of the step) -> committed -> StateMachine ->
//   replies
//                           |                                                             |
//                           +-> persist, send                                             +-> rows

#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/choices.h"
#include "core/base/digest.h"
#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/state_machine.h"
#include "core/machine/stored_state.h"
#include "core/node/command.h"
#include "core/node/effects.h"
#include "core/node/group/agreement.h"
#include "core/node/group/awaiting.h"
#include "core/node/group/calendar.h"
#include "core/node/group/cluster_clock.h"
#include "core/node/group/disk_watch.h"
#include "core/node/group/forwarding.h"
#include "core/node/group/inquiry.h"
#include "core/node/group/lease_book.h"
#include "core/node/group/waiting.h"
#include "core/node/pools.h"
#include "core/raft/raft.h"

namespace pawl::node {

/// What an entry without content counts for.
inline constexpr std::uint64_t kEntryBytesLeast = 64;

/// Each limit holds for one group, except as `group_minimum` says.
struct Options {
  raft::Options raft;
  /// What a leader writes on its entries.
  machine::Retention retention;
  /// The same on all members.
  std::uint64_t locks_under_one_max = kLocksUnderOneMax;
  /// Requests and queries beyond them are refused as InvalidArgument.
  machine::RequestLimits request_limits;
  /// What a request would add beyond it is refused as Overloaded.
  machine::Quota quota;
  /// Requests that wait for their entry to commit, in bytes; more are refused as Overloaded. So many again
  /// may be forwarded.
  std::uint64_t waiting_bytes_max = 64U << 20U;
  /// Reads and forwarded requests that wait for an answer; more are refused as Overloaded.
  std::uint64_t waiting_count_max = 1'000'000;
  /// Requests and bytes that one entry may hold; what is over goes into further entries of the same step.
  std::uint64_t entry_requests_max = 8192;
  std::uint64_t entry_bytes_max = 1U << 20U;
  /// Changed rows leave for the disk when entries of so many bytes were applied since they last did, at least
  /// kEntryBytesLeast each; 0: after every step that applied something.
  std::uint64_t rows_bytes = 0;
  /// Or with the first step after they have waited so long.
  Duration rows_age = seconds(60);
  /// A part of the state for a member that is behind the log holds about so many.
  std::uint64_t state_part_bytes = 256U << 10U;
  /// Ids of each sender's forwarded requests that are told apart, the newest ones; at least one. What is
  /// older is taken for a repetition.
  std::uint64_t forwarded_ids_max = 65536;
  /// A forwarded request without an answer is TimedOut after this.
  Duration forward_timeout = seconds(2);
  /// Who asks something of a lock that has no news is answered after this at the latest: before it asks anew.
  Duration await_max = milliseconds(700);
  /// Tells this life of the node from its earlier ones; the host draws it at random at each start.
  std::uint64_t life = 0;
  DiskLimits disk;
  /// After so many entries the members compare the digests of their states; 0: never.
  std::uint64_t digest_every = 1024;
  /// Of the cluster, the same on all members for ever; 1 to kGroupsMax.
  std::uint64_t groups = 1;
  /// On so many nodes each of them but the first lives, until an operator says otherwise; the same on all.
  std::uint64_t replicas = 3;
  /// A cluster bootstrapped with at least this many members starts with this many replicas instead; 0: none.
  /// Nodes may differ in it: the placement table that group 0 logs first decides.
  std::uint64_t large_cluster_replicas = 0;
  /// A group other than the first rests when nobody has asked anything of it for so long.
  Duration rest_after = seconds(1);
  /// Groups that take a step at once because of a timer or of news for many; the others do in the next steps.
  std::uint64_t groups_per_step = 128;
  /// Elections that a node begins unasked and that are under way at once; the others wait for their turn.
  std::uint64_t elections_max = 128;
  /// Groups that one listing asks at a time.
  std::uint64_t listing_width = 16;
  /// A group other than the first is handed to a node that alone brings it so many requests in three election
  /// timeouts, and stays there for `follow_for` (workload.h); 0: never.
  std::uint64_t follow_requests = 0;
  Duration follow_for = seconds(60);
  /// If set, the groups of a node share the limits that limits_in() returns, and each gets at least this
  /// much.
  std::optional<Resources> group_minimum{};
  /// While a lease runs, the leader logs the cluster time at least this often. A restarted node continues
  /// from the last logged time, so this bounds how much a restart extends a lease. Zero: never.
  Duration lease_checkpoint_interval{};
};

Resources limits_in(const Options& options);

/// What a group finds on its node's disk when that starts.
struct Boot {
  raft::Boot raft;
  machine::StoredState state;
  ClusterTime applied_time;
};

struct Status {
  raft::Status raft;
  LogIndex applied;
  ClusterTime applied_time;
  Digest digest;
  std::uint64_t waiting_requests = 0;
  std::uint64_t waiting_bytes = 0;
  /// Of the waiting ones: those that were forwarded to the leader.
  std::uint64_t forwarded_waiting = 0;
  /// Their bytes, which are not among `waiting_bytes`.
  std::uint64_t forwarded_bytes = 0;
  /// The most ids of forwarded requests that were remembered of one sender, in this term.
  std::uint64_t forwarded_ids = 0;
  /// Where the log is hollow: as the leader last said.
  std::uint64_t sequences = 0;
  /// Requests that are remembered under keys that carry their time, how many may be if this node leads, and
  /// for how long the next one to be forgotten has been.
  std::uint64_t timed_keys = 0;
  std::uint64_t timed_keys_max = 0;
  Duration oldest_key{};
  /// The same under free-form keys.
  std::uint64_t free_form_keys = 0;
  Duration oldest_free_form_key{};
  /// In a leader's book of leases.
  std::uint64_t booked_leases = 0;
  bool is_retiring = false;
  /// The state is on other nodes: nothing is here, whatever `applied` says (raft::Raft::is_hollow).
  bool is_hollow = false;
  /// It sends no heartbeats, or waits for none (rest.h).
  bool rests = false;
  /// The own disk makes no progress.
  bool disk_hangs = false;
  /// It has too little room, and a leader takes no changes; nor if too much waits for it.
  bool disk_is_full = false;
  bool disk_is_behind = false;
};

/// What the groups of a node have in common.
struct Shared {
  /// The number of this step's Persist, if there is one; never below the group's own next.
  PersistSeq seq{};
  /// Null: the group never rests.
  const Liveness* liveness = nullptr;
};

class Group {
 public:
  Group(const Options& options, Boot boot, Now now, Choices& choices);

  /// What must be done now that `inputs` happened, in their order. Never fails: bad input of clients is
  /// answered, what peers say that cannot be true becomes an event (raft::Disbelieved). `inputs` is left
  /// empty, with its memory.
  [[nodiscard]] Effects step(Now now, std::vector<Input>&& inputs, Choices& choices, Shared shared = {});

  Status status() const;
  const raft::Raft& raft() const { return raft_; }
  const machine::StateMachine& machine() const { return machine_; }
  const DiskWatch& disk() const { return disk_; }
  bool is_retiring() const { return is_retiring_; }
  bool has_waiting_reads() const { return waiting_.has_reads(); }
  /// Status::waiting_requests and Status::rests.
  std::uint64_t count_waiting() const {
    return waiting_.count() + awaiting_.count() + held_.size() + forwarded_out_.waiting_count();
  }
  bool rests() const { return rests_; }
  Resources usage() const;
  Resources limits() const { return limits_in(options_); }
  void set_limits(const Resources& limits);

 private:
  /// Somebody's request or query that came in this step and is not yet decided upon.
  struct Arrival {
    Waiter waiter;
    Ask content;
    WhenNotLeader when_not_leader;
    /// Of a forwarded one: the term in which it was taken up. No other may do it.
    Term term{};
    /// Of one that this node has forwarded in vain: when it first did.
    Instant since = kNever;
    Instant deadline = kNever;
  };
  /// What one step gathers.
  struct Work {
    Now now;
    Effects& effects;
    std::vector<Arrival> arrivals{};
    /// They will wait for one read barrier together.
    std::vector<WaitingQuery> queries{};
    /// Looked at after all inputs: the last answers of who is gone may come in the same step.
    std::vector<NodeId> gone{};
    /// Folders that the members do not know, of nodes that are there now.
    std::vector<NodeId> guests{};
    std::uint64_t refused = 0;
    /// What arrived of a state.
    std::optional<StateWrite> state{};
    /// That state is whole, and the log begins behind it.
    bool has_installed = false;
    /// A member waits for newer rows than the disk has.
    bool wants_rows = false;
    /// Who was asked as the leader has said that it is none any more.
    bool is_put_off = false;

    std::vector<PeerMessage>& mail_to(NodeId peer) { return node::mail_to(peer, effects.send); }
  };
  /// Requests on their way into one entry.
  struct Draft {
    Command command;
    std::vector<Waiter> waiters;
    std::uint64_t bytes = 0;
  };

  // group.cc: the step from inputs to effects.
  void take(FromPeer& input, Work& work, Choices& choices);
  void take(FromClient& input, Work& work);
  void take(PeerGone input, Work& work, Choices& choices);
  void take(const raft::Message& message, NodeId from, Work& work, Choices& choices);
  void take(ForwardedRequest& request, NodeId from, Work& work);
  // inquiry.cc
  void take(const HowFar& word, NodeId from, Work& work);
  void inquire(Work& work, Choices& choices);
  void notice_new_leader(Instant now);
  void tell_clock(Work& work);
  void finish(Work& work);
  void persist(raft::LogWrite&& write, Work& work);
  bool are_rows_due(Instant now) const;

  // rest.cc
  void count_pulses(Instant now, const Liveness& liveness);
  void take(const Rest& rest, NodeId from);
  void wake_for(const raft::Message& message, NodeId from, Work& work);
  void wake_up();
  void call_the_leader(const Work& work);
  void go_to_rest(const Work& work, const Liveness& liveness);
  bool is_idle(Instant now, const Liveness& liveness) const;

  // own_disk.cc
  static void tell(const std::optional<DiskNews>& news, Work& work);
  void mind_the_disk(Work& work);
  Instant wake_for_the_disk(Instant now) const;

  // parting.cc
  void hand_over(NodeId successor, const Liveness* liveness, Work& work);
  void take(HoldOn word, NodeId from, Work& work);
  void hold_on(Instant now);
  void go_on_parting(const Work& work);
  Instant wake_for_parting(Instant now) const;

  // between_leaders.cc
  void expect_next_leader(const raft::Message& message, Instant now);
  bool is_between_leaders(const raft::Status& status, Instant now) const;
  bool has_just_lost_its_leader(const raft::Status& status, Instant now) const;
  bool may_ask_again(const raft::Status& status) const;
  bool keeps_waiting(const raft::Status& status, Instant now) const;
  Instant wake_for_the_held(Instant now) const;
  void take_held(Work& work);
  void hold_back(const raft::Status& status, Work& work);

  // following_up.cc: forwarded requests that their leader does not answer.
  Duration patience_for_the_log() const;
  void answer_forwarded(const Command& command, std::vector<machine::Outcome>& outcomes, Work& work);
  void ask_again(Work& work);
  void give_up(const ForwardedOut::Unanswered& forwarded, Work& work);

  // state_transfer.cc: the state for who is behind the log.
  void take(RowsRead& input, Work& work);
  void take_state(NodeId from, Work& work);
  std::string_view add_to_state(const raft::SnapshotRequest& part);
  void install(const raft::SnapshotRequest& part, Work& work);
  void discard_arriving(Work& work);
  void stand_by(const raft::StandBy& word, Work& work);

  // readmission.cc
  void readmit(const Work& work);
  bool is_former_heard(NodeId guest, Instant now) const;

  // belief.cc
  std::string_view impossible(const raft::AppendRequest& request) const;

  // admission.cc: what becomes of requests that arrive.
  void admit(Work& work);
  void admit_as_leader(Work& work);
  void admit_elsewhere(Arrival& arrival, const raft::Status& status, Work& work);
  void add_query(const Draft& draft, WaitingQuery query, Work& work);
  void add_to_draft(Draft& draft, Arrival& arrival, Work& work);
  std::uint64_t count_waiting(const Draft& draft, const Work& work) const;
  void propose(Draft& draft, Work& work);
  void begin_read(std::vector<WaitingQuery> queries, Instant now);
  Command begin_command(Now now) const;
  std::int64_t newest_hybrid_time() const;
  Stamp newest_stamp() const;

  // leases.cc
  Instant next_lease_end(Instant now) const;
  std::optional<ClusterTime> next_end_in_log() const;
  std::optional<ClusterTime> next_lease_checkpoint() const;
  void end_leases(const Work& work);
  const machine::Lock* find_holder(const machine::LockRenew& renew) const;
  bool renew_in_memory(const machine::Request& request, const machine::Lock& holder, Instant now);
  machine::Outcome look(const machine::Query& query, Instant now) const;

  // awaiting.cc: answers that come later.
  void answer_query(WaitingQuery query, Work& work);
  void take(ForwardedOutcome& outcome, Work& work);
  void answer_awaiting(Work& work);
  void answer_kept(std::vector<Awaiting::Kept> kept, Work& work);
  bool has_applied(LogIndex index) const { return applied_ >= index && !raft_.is_hollow(); }

  // completion.cc: how those who wait get their answers.
  void apply_committed(const std::vector<raft::Entry>& committed, Work& work);
  void answer_entry(const raft::Entry& entry, std::vector<machine::Outcome>& outcomes, Work& work);
  void answer_reads(const std::vector<raft::ReadReady>& ready, Work& work);
  void drop_lost_waiters(Work& work);
  void compare_state(NodeId node, const StateDigest& state, Work& work);
  void tell_state(Work& work);
  void answer(const Waiter& waiter, machine::Outcome&& outcome, Work& work);
  void refuse(const Waiter& waiter, ErrorCode code, std::string detail, Work& work);

  Options options_;
  raft::Raft raft_;
  machine::StateMachine machine_;
  LogIndex applied_;
  ClusterTime applied_time_;
  /// Of that entry; none: it was applied in an earlier life.
  Term applied_term_;
  /// The newest applied entry that has a stamp; none: it was applied in an earlier life.
  raft::LogPosition applied_stamp_;
  ClusterClock clock_;
  Calendar calendar_;
  /// When the leader is to hear what the own clock says.
  Instant tell_clock_at_;
  Waiting waiting_;
  Term waiting_term_;
  /// The last leader that this life has known, itself included, and its term. Requests are forwarded there.
  std::pair<NodeId, Term> followed_;
  ForwardedOut forwarded_out_;
  ForwardedIn forwarded_in_;
  DiskWatch disk_;
  Awaiting awaiting_;
  /// Until then somebody may wait at another member for what this leader applies.
  Instant awaited_elsewhere_until_;
  /// It has applied such news, or the first entry of a term, and the others do not know yet that they are
  /// committed.
  bool has_news_ = false;
  LeaseBook lease_book_;
  /// When a leader whose disk is unfit tries to hand over again.
  Instant hand_over_at_;
  /// Until then who asks waits while leadership is handed over, instead of failing.
  Instant held_until_;
  /// In this term they do though its leader is still known.
  std::optional<Term> holds_on_in_;
  std::optional<Parting> parting_;
  /// Until then who wants to be brought to a leader waits for one, because the last was there just now, or
  /// this member was not. What belongs to no cluster yet keeps nobody waiting: hosts put another node in its
  /// place.
  Instant leaderless_until_;
  bool is_led_ = false;
  std::vector<Arrival> held_;
  std::uint64_t held_bytes_ = 0;
  Agreement agreement_;
  Inquiry inquiry_;
  /// Whom the last FolderInQuestion named.
  std::optional<std::vector<NodeId>> awaited_;
  /// When a silent member asks again; when one that neither votes nor rests calls its leader.
  Instant ask_at_;
  /// The others hold another state: nothing is answered from this one any more.
  bool is_outvoted_ = false;
  /// Over what was read for each member of the state that it gets.
  std::map<NodeId, Digest> sums_read_;
  struct Arriving {
    machine::StateMachine machine;
    Digest sum;
  };
  /// The state that will take the place of machine_.
  std::optional<Arriving> arriving_;
  /// Of a bystander: how many its leader has.
  std::uint64_t sequences_elsewhere_ = 0;
  PersistSeq next_seq_{1};
  /// Of the entries that were applied since the rows last left, at least kEntryBytesLeast each.
  std::uint64_t unwritten_bytes_ = 0;
  Instant unwritten_since_;
  bool is_retiring_ = false;
  bool rests_ = false;
  /// Of a leader that is idle: the number of the request with which it first said so.
  std::optional<ReadSeq> roll_;
  /// Of a follower that rests: the process that leads.
  std::uint64_t leaders_life_ = 0;
  /// Who was asked something does not rest before.
  Instant busy_until_;
};

}  // namespace pawl::node
