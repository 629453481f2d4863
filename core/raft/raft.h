#pragma once
// One group's consensus: election, replication, commitment and read barriers (Raft thesis, chapters 3, 4, 6,
// 9).
//
// A Raft is a value without I/O. Feed it what happened (receive, persisted, wake, propose, begin_read), then
// take what must be done (take_output). What it promises it holds back itself: a follower's or candidate's
// message leaves only when the write that it vouches for is Persisted, so a host may do effects in any order
// (rule 1 in docs/internals/architecture.md). A leader's own entries and every node's own vote count only
// when durable.

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/choices.h"
#include "core/base/ids.h"
#include "core/base/limits.h"
#include "core/base/time.h"
#include "core/raft/configuration.h"
#include "core/raft/entry.h"
#include "core/raft/event.h"
#include "core/raft/log.h"
#include "core/raft/memberships.h"
#include "core/raft/message.h"
#include "core/raft/roles.h"
#include "core/raft/snapshot.h"
#include "core/raft/ticket.h"

namespace pawl::raft {

struct Options {
  NodeId self;
  /// With whom the group began; who belongs to it now the log says.
  Configuration members;
  /// A follower campaigns after hearing nothing for between one and two of these, by choice (Raft
  /// thesis 3.4).
  Duration election_timeout = milliseconds(300);
  /// A leader with nothing to say says so this often.
  Duration heartbeat_interval = milliseconds(50);
  /// Bytes of entries that may be under way to one follower, unacknowledged.
  std::uint64_t inflight_bytes_max = 8U << 20U;
  /// Bytes of entries in one AppendRequest; at least one entry always goes.
  std::uint64_t append_bytes_max = 1U << 20U;
  /// Entries kept behind the point that every member has, for the readers of traces; compaction leaves so
  /// many.
  std::uint64_t compaction_keep = 1024;
  /// A longer log is cut, whoever lacks its entries: a member that is away for longer gets the state instead.
  /// Far more than what is under way to those who are there.
  std::uint64_t log_entries_max = 65536;
  std::uint64_t log_bytes_max = 32U << 20U;
  /// So many times as much a leader keeps for who is taking its state: else one that takes longer than the
  /// log lasts would be followed by the next, for ever.
  std::uint64_t spared_logs = 16;
  /// How far the term of a member that does not lead may lie ahead of this one's.
  std::uint64_t terms_ahead_max = kTermsAheadMax;
  /// What this disk holds may be older than what this member has promised since: it says nothing before
  /// take_part().
  bool may_be_old = false;
  /// Whether a leader takes these steps of a change by itself: learners that have the log become voters, and
  /// a joint configuration that is committed ends. If not, change_members() and end_change() say when, and a
  /// new voter need not have the log.
  bool promotes_learners = true;
  bool ends_changes = true;
  /// It may be woken long after its time to campaign, as all others are. Then it leaves the election to a
  /// member whose pre-vote wakes it: else all would begin at that moment.
  bool wakes_late = false;
};

/// What a node finds on its disk when it starts.
struct Boot {
  HardState hard;
  /// The position before the first entry of `log`: zero, or where compaction ended.
  LogPosition base;
  std::vector<Entry> log;
  /// The state machine's durable applied index; everything up to it is committed.
  LogIndex applied;
  /// Who belonged to the group at `base`; none: those with whom it began.
  std::optional<Configuration> members{};
};

struct Output {
  LogWrite write;
  /// Independent of `write`: they may leave at once, in any order.
  std::vector<Addressed> send;
  /// Newly committed entries in order, to be applied now.
  std::vector<Entry> committed;
  std::vector<ReadReady> reads;
  /// To be read in any order, and answered by state_read().
  std::vector<StateWanted> read_state;
  std::vector<Event> events;
  /// When to wake() at the latest.
  Instant wake_at = kNever;
};

/// A look at the state, for tests, oracles, status pages.
struct Status {
  Role role = Role::Follower;
  Term term;
  NodeId voted_for;
  NodeId leader;
  LogIndex last;
  LogIndex durable;
  LogIndex commit;
  LogPosition base;
  /// Follower and candidate: when it will campaign. Leader: kNever.
  Instant election_at = kNever;
  /// A leader that hands leadership over and has not given up.
  bool is_handing_over = false;
  bool operator==(const Status&) const = default;
};

/// The whole state between two steps, for those who compare states: two nodes with equal options and views do
/// the same from then on. Valid until the next call that is not const.
struct View {
  Instant now;
  HardState hard;
  /// The write that carries `hard`, and the last one that is durable.
  PersistSeq hard_seq;
  Instant hard_taken_at;
  PersistSeq persisted;
  const Log* log = nullptr;
  LogIndex commit;
  LogIndex applied_durably;
  LogIndex everywhere;
  const RoleState* role = nullptr;
  Duration patience;
  Instant election_at;
  /// What waits until `hard` is durable.
  std::span<const Addressed> outbox;
};

class Raft {
 public:
  /// Starts as a follower. `boot` must be what this node's disk holds; a fresh disk is a value-initialised
  /// Boot.
  Raft(const Options& options, Boot boot, Instant now, Choices& choices);

  /// A message of another member, of any age. Messages of strangers are ignored; one that cannot be true
  /// becomes an event (Disbelieved) and nothing else.
  void receive(Instant now, NodeId from, const Message& message, Choices& choices);

  /// Every write taken up to `seq` is durable.
  void persisted(Instant now, PersistSeq seq, Choices& choices);

  /// The connection to `peer` ended from its side: very likely its process is gone. A hint, never proof: all
  /// it does is that a follower of that peer rehearses an election soon instead of after its whole timeout.
  void peer_gone(Instant now, NodeId peer, Choices& choices);

  /// Time has passed; call it at `wake_at` or at any other time.
  void wake(Instant now, Choices& choices);

  /// Appends a command to the leader's log; nullopt if this node does not lead or is handing leadership over.
  std::optional<LogIndex> propose(Instant now, std::shared_ptr<const Command> command, std::uint32_t bytes);

  /// Begins a linearizable read (Raft thesis 6.4): the ticket comes back in Output::reads once a quorum has
  /// confirmed this leader after now. nullopt if this node does not lead. Tickets of a lost leadership never
  /// come back.
  std::optional<ReadTicket> begin_read(Instant now, Confirmation how = Confirmation::ByAppend);
  /// Whether this member is in `term`, and so has voted in no later one. That is all that a read needs of it.
  bool supports(Term term) const { return hard_.term == term && !is_silent_ && !is_hollow(); }
  /// `member` supported the ticket's term after the read began.
  void confirm_read(NodeId member, ReadTicket ticket);
  /// The index for a read that arrived at `member` before it last supported `term`, if that member and this
  /// leader are a quorum. Otherwise the read needs begin_read().
  std::optional<LogIndex> read_index_with(NodeId member, Term term) const;
  /// The leader of `term` has committed `index`.
  void learn_commit(NodeId leader, Term term, LogIndex index);

  /// Hands leadership to the most caught-up voter; proposals are refused until it is done or an election
  /// timeout has passed (Raft thesis 3.10). Does nothing if this node does not lead or is alone.
  void transfer_leadership(Instant now);
  /// The same to the voter `successor`. Empty if that began, or why it cannot.
  std::string_view transfer_leadership_to(Instant now, NodeId successor);
  /// What transfer_leadership_to would answer now.
  std::string_view refusal_of_successor(NodeId successor) const;

  /// Begins to change who belongs to the group: to the voters, learners and bystanders of `target`. Empty if
  /// it does, or why it cannot now. New voters are learners that have the log; learners that come to have it
  /// become voters by themselves. A target without addresses, or without an annex, leaves that as it is.
  std::string_view change_members(Instant now, Configuration target);
  /// What change_members would answer now.
  std::string_view refusal_of_members(const Configuration& target) const;
  /// Leaves a joint configuration for its new half, if this node leads and that is committed.
  void end_change(Instant now);
  /// Whether this node leads, and `member` has its log or is about to.
  bool has_log(NodeId member) const;
  /// Who belongs to it by this node's log, committed or not.
  const Configuration& members() const { return memberships_.newest(); }
  /// Where in the log they came to belong to it, or its base.
  LogIndex members_since() const { return memberships_.newest_index(); }
  /// Who belongs to it for certain: the newest ones that are committed here.
  const MembersSince& settled_members() const { return memberships_.since(commit_); }
  /// The same, or newer ones that a later change proves to be committed. After a restart the commit index is
  /// that of the checkpoint, and stays there until this node hears a leader.
  const MembersSince& proven_members() const;

  /// Whether this node has stood by, and got no state since: the state machine is to hold nothing then.
  bool is_hollow() const { return memberships_.oldest().is_bystander(options_.self); }
  /// As followers().
  std::span<const Bystander> bystanders() const;

  /// A leader sends all followers a request. Who has answered it has a Progress::read_acked of that number.
  ReadSeq call_roll();
  /// `member`, a follower of this node or its leader, was there at `heard_at` and had nothing to say, and it
  /// knows the same of this node: as if heartbeats had been sent and answered until then.
  void heard_otherwise(Instant now, NodeId member, Instant heard_at);

  /// At `heard_at`, `member` was alive but in a step of its own, and could send nothing. That is no silence.
  void heard_busy(NodeId member, Instant heard_at);
  /// This node was in one step of its own between the two instants. The others' silence meanwhile does not
  /// count.
  void discount(Instant from, Instant until);
  /// The state machine's durable applied index: entries up to it may be compacted.
  void applied_durably(LogIndex index);

  /// What Output::read_state asked for. A host that has lost the state from which it read gives a part of any
  /// other: then it is read anew.
  /// False: it is not what is waited for, and goes to nobody.
  bool state_read(Instant now, StateRead read);
  /// Whether this member holds its tongue, because nobody here knows what it has promised.
  bool is_silent() const { return is_silent_; }
  /// The others know of no later term than `term`, and of no log that ends behind `floor`. From now on this
  /// member votes and acknowledges, as one that may have promised all of that: no vote in such a term, and
  /// none for a log, nor for its own, that ends before the floor.
  void take_part(Instant now, Term term, LogPosition floor, Choices& choices);
  /// Whether its log holds all that it may have acknowledged.
  bool holds_its_promises() const;
  /// `member` has asked how far the others are: what it acknowledged may be gone.
  void forget(Instant now, NodeId member);

  /// Parts of the leader's state that came since the last call, in their order, each once. To be asked after
  /// each receive().
  std::vector<SnapshotRequest> take_arrived() { return std::exchange(arrived_, {}); }
  /// The state machine holds the whole state that ended with this part; the log begins behind it.
  void install(const SnapshotRequest& last);
  /// What arrived is no state: the leader is to send it anew.
  void refuse_state();
  /// Whether parts have arrived of a state that is not whole.
  bool is_receiving_state() const;

  /// What must be done since the last call. A non-empty `write` becomes the Persist numbered `seq`, and
  /// persisted(seq) is to be called when it is durable. Numbers increase from call to call; the caller
  /// chooses them.
  [[nodiscard]] Output take_output(PersistSeq seq);
  /// Takes the memory of an output that is done with, for the next one. Nobody has to.
  void reuse(Output& done);

  Status status() const;
  // Of that, what is asked for several times in every step.
  Role role() const { return static_cast<Role>(role_.index()); }
  bool is_leader() const { return role() == Role::Leader; }
  Term term() const { return hard_.term; }
  /// Whom this node follows; itself if it leads; kNobody if it knows of none.
  NodeId leader() const;
  LogIndex last_index() const { return log_.last_index(); }
  /// The term of the entry at `index`; nullopt if it is not in memory.
  [[gnu::always_inline]] std::optional<Term> term_at(LogIndex index) const { return log_.term_at(index); }
  /// The entry at `index`, valid until the next call that is not const; null if it is not in memory.
  const Entry* entry_at(LogIndex index) const { return log_.at(index); }
  /// What a leader knows of its followers, in ascending order; empty on every other node. Valid until the
  /// next call that is not const.
  std::span<const Progress> followers() const;
  const Options& options() const { return options_; }
  const Log& log() const { return log_; }
  /// Changes Options::log_entries_max and log_bytes_max.
  void limit_log(std::uint64_t entries, std::uint64_t bytes) {
    options_.log_entries_max = entries;
    options_.log_bytes_max = bytes;
  }
  /// Keeps the entries after `index` as for a member that lacks them, within the limits of the log.
  void keep_entries_after(LogIndex index) { kept_after_ = index; }

  /// All output was taken: what waits to be taken is in no view.
  View view() const;

 private:
  // belief.cc: what cannot be true, in words; empty if it can.
  std::string_view impossible(NodeId from, const Message& message) const;
  std::string_view impossible_request(NodeId from, const AppendRequest& request) const;
  template <class State>
  std::string_view impossible_state(NodeId from, const State& request) const;
  bool leads_another_term(NodeId from, Term term) const;

  // raft.cc: the rule of terms, which comes before every other rule.
  bool enters_term_of(NodeId from, const Message& message, Choices& choices);
  void refuse_old_term(NodeId from, const Message& message);
  void adopt_term(Term term, NodeId leader, Choices& choices);
  void set_term(Term term, NodeId voted_for);
  void become(RoleState role);
  void advance_now(Instant now);
  bool hard_is_durable() const { return !hard_changed_ && hard_seq_ <= persisted_; }
  void send(NodeId to, Message message);

  // election.cc
  void restart_election_timer(Choices& choices);
  void hasten_election(Duration span, Choices& choices);
  void step_in_for(const VoteRequest& rehearsal, Choices& choices);
  void postpone_election();
  void wait_for_other_disks();
  bool hears_a_leader() const;
  void begin_pre_vote(Choices& choices);
  bool is_up_to_date(LogPosition last) const;
  bool may_lead() const;
  bool can_lead_again() const;
  void begin_vote(Urgency urgency, Choices& choices);
  void ask_for_votes(const VoteRequest& request);
  void ask_again(NodeId voter);
  void on(NodeId from, const VoteRequest& request, Choices& choices);
  void on(NodeId from, const VoteReply& reply, Choices& choices);
  void on(NodeId from, const CampaignNow& order, Choices& choices);
  void count_own_vote();
  void count_pre_votes(Choices& choices);
  void count_votes();
  VoteResult result_of(const Ballots& ballots) const;
  void become_leader();

  // following.cc
  void on(NodeId from, const AppendRequest& request, Choices& choices);
  Follower& follow(NodeId leader, Choices& choices);
  void refuse(NodeId from, const AppendRequest& request);
  void take_entries(const Follower& follower, const AppendRequest& request);
  void release_reply();

  // leading.cc
  void on(NodeId from, const AppendReply& reply);
  void on(NodeId from, const AppendRefusal& refusal);
  void doubt(Leader& leader, Progress& follower, const AppendRefusal& refusal);
  LogIndex append_own(std::shared_ptr<const Command> command, std::uint32_t bytes);
  void count_matches(Leader& leader);
  void confirm_reads(Leader& leader);
  LogIndex held_by_all(const Leader& leader) const;
  LogIndex surely_held() const;
  Instant quorum_heard_at(const Leader& leader) const;
  void lead(Choices& choices);
  void replicate(Leader& leader);
  void replicate_to(const Leader& leader, Progress& follower);
  void send_entries(const Leader& leader, Progress& follower);
  void send_append(const Leader& leader, Progress& follower, std::span<const Entry> entries);
  Instant leader_wake_at(const Leader& leader) const;

  // changing.cc
  std::string_view why_not(const Leader& leader, const Configuration& target) const;
  bool is_caught_up(const Leader& leader, NodeId node) const;
  void append_members(Configuration configuration);
  void adopt_members(LogIndex index, Configuration configuration);
  void follow_members();
  bool can_go_on_changing() const;
  void go_on_changing();
  void leave_joint();
  void promote_learners(const Leader& leader);
  void leave(const Leader& leader);

  // snapshot_sending.cc
  void begin_snapshot(Progress& follower);
  void want_part(Progress& follower);
  static bool has_outlived(Progress& follower);
  void spare(Progress& follower);
  void wait_for_part(Progress& follower, Instant busy_at);
  void send_part(const Leader& leader, Progress& follower);
  void on(NodeId from, const SnapshotReply& reply);

  // snapshot_receiving.cc
  void on(NodeId from, const SnapshotRequest& request, Choices& choices);
  void begin_log_behind(LogPosition last, const Configuration& members);

  // standing_by.cc
  void follow_bystanders(Leader& leader);
  Instant tell_bystanders_at(const Leader& leader) const;
  void tell_bystanders(Leader& leader);
  void on(NodeId from, const StandingBy& reply);
  void on(NodeId from, const StandBy& word, Choices& choices);
  void say_that_it_stands_by(NodeId leader, ReadSeq read);

  // output.cc
  void advance_commit(LogIndex to);
  void take_write(PersistSeq seq);
  void take_committed();
  void compact();
  LogIndex shared_by_all(LogIndex needless_here) const;
  LogIndex held_by_newcomers() const;
  LogIndex beyond_limit(LogIndex needless_here) const;
  LogIndex not_spared(LogIndex needless_here);
  void release_messages();

  Options options_;
  Instant now_;

  HardState hard_;
  /// `hard_` differs from what the last write carried; otherwise write `hard_seq_` carried it.
  bool hard_changed_ = false;
  PersistSeq hard_seq_;
  /// When that write was taken.
  Instant hard_taken_at_;
  PersistSeq persisted_;

  Log log_;
  /// Follows the log.
  Memberships memberships_;
  LogIndex commit_;
  /// Entries up to here were handed out as committed.
  LogIndex handed_out_;
  LogIndex applied_durably_;
  /// Every member has durably everything up to here, as far as this node was told.
  LogIndex everywhere_;
  LogIndex kept_after_{UINT64_MAX};

  RoleState role_;
  /// How long this node waits for a leader this time, drawn anew when it enters a role.
  Duration patience_;
  Instant election_at_ = kNever;
  bool is_silent_;
  /// No log that ends before it may win by this member's vote.
  LogPosition floor_;

  /// Messages wait here until this node's term and vote are durable.
  std::vector<Addressed> outbox_;
  std::vector<SnapshotRequest> arrived_;
  /// What take_output will return; `send`, `write` and `committed` are filled there.
  Output output_;
};

}  // namespace pawl::raft
