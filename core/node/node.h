#pragma once
// A node: a function from what happened to what must be done. step() takes a batch of inputs and returns
// effects that are independent of each other. One host runs it for real, one in simulation; the node does not
// know which.
//
// It holds one or many groups (group/group.h), each a log with its own state, and brings to each what is
// meant for it. They share one write, one envelope for each peer, one queue of timers, and what is known of
// who is alive. A step costs what the groups cost that have something to do in it.
//
//                    +-> group 0 -+
//   inputs -> route -+-> group 1 -+-> one write, one envelope a peer, replies
//                    +->   ...   -+

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <queue>
#include <span>
#include <utility>
#include <vector>

#include "core/base/indirect.h"
#include "core/node/disk_quota.h"
#include "core/node/effects.h"
#include "core/node/group/group.h"
#include "core/node/link_window.h"
#include "core/node/listing.h"
#include "core/node/liveness.h"
#include "core/node/pipelines.h"
#include "core/node/placement.h"
#include "core/node/steward.h"
#include "core/node/workload.h"

namespace pawl::node {

/// What the groups want durable in one step: one sync serves them all. A crash keeps any of the parts.
struct NodeWrite {
  /// That of all parts. When all of them are durable, feed Persisted.
  PersistSeq seq;
  /// Of ascending groups, one at most of each; none: there is nothing to write.
  std::vector<Persist> parts;
  /// Of any part.
  bool must_sync = false;
  /// As Persist::is_current, of all groups.
  bool is_current = false;
};

struct GroupEvents {
  GroupId group;
  std::vector<Event> events;
};

/// As Effects, of all groups that took a step.
struct NodeEffects {
  NodeWrite write;
  /// One at most for each peer, in ascending order.
  std::vector<Envelope> send;
  std::vector<ClientReply> reply;
  std::vector<ReadRows> read;
  std::vector<GroupEvents> events;
  std::vector<std::shared_ptr<const machine::StateMachine>> discard;
  Instant wake_at = kNever;
  std::vector<ReadValues> load{};
};

/// Who judges groups one by one is shown each of their steps. It decides nothing.
class Witness {
 public:
  virtual void before_step(GroupId group, std::span<const Input> inputs) = 0;
  virtual void after_step(GroupId group, const Effects& effects) = 0;

 protected:
  ~Witness() = default;
};

class Coordinator;

class Node {
 public:
  /// `boots` by group; those that it does not reach find nothing. The options hold for each group.
  Node(const Options& options, std::vector<Boot> boots, Now now, Choices& choices);

  /// As Group::step. ChangeMembers, HandOver and GuestHeard are about group 0, which the others follow
  /// (steward.h). A request for several groups goes to the coordinator (commit/coordinator.h).
  [[nodiscard]] NodeEffects step(Now now, std::vector<Input>&& inputs, Choices& choices,
                                 Witness* witness = nullptr);

  std::uint64_t group_count() const { return places_.size(); }
  const Group& group(GroupId id) const { return places_[id.value].group; }
  /// Where the groups are to live, as this node knew it a heartbeat interval ago at most.
  const Placement& placement() const { return placement_; }
  /// Of all groups together: who waits for an answer here, and how many groups this node leads.
  std::uint64_t count_waiting() const;
  std::uint64_t count_led() const { return led_count_; }
  /// The highest feature level in any group's log, committed or not, and at least kOldestLevel.
  FeatureLevel highest_level() const;
  /// Whether some group waits for ConfirmCopy, because a majority of its voters are copies.
  bool awaits_operator() const;
  const CommitCounts& commit_counts() const;
  const ValueCache& cache() const { return cache_; }
  /// Takes effect with the next step. A node that is never told has no disk quota.
  void set_volume(const Volume& volume) { disk_quota_.set_volume(volume); }
  /// For an archive; as raft::Raft::keep_entries_after().
  void keep_entries_after(GroupId id, LogIndex index) { places_[id.value].group.keep_entries_after(index); }
  /// The host has measured the last step. If that was long, it counts neither against the peers nor against
  /// leases.
  void note_step_time(Instant from, Instant until);
  /// What the host sends to all members every heartbeat interval of a long step, for at most kBusyMax.
  Pulse busy_pulse() const { return {.life = options_.life, .is_busy = true}; }
  /// When this node or a peer was last too busy to answer. A group keeps its leader meanwhile, without news
  /// of it.
  Instant last_busy_at() const { return std::max(liveness_.last_busy_at(), stall_.until); }
  const LinkWindows& link_windows() const { return windows_; }
  const DiskQuota& disk_quota() const { return disk_quota_; }
  /// With one group, only the leader hears the other clocks.
  ClockReport clock_report(Now now) const;

 private:
  /// A group, and what the node keeps for it.
  struct Place {
    Group group;
    /// For its next step.
    std::vector<Input> inputs{};
    Instant wake_at = kNever;
    /// Of its earliest entry among the timers.
    Instant timer_at = kNever;
    /// It is not handed over again before; unless it must be, and this node has not tried in this term.
    Instant keep_until{};
    Term handed_over_in{};
    Workload workload{};
    /// What it was told of the disk's room.
    std::uint64_t room_bytes = UINT64_MAX;
    /// As its last step left them.
    std::uint64_t waiting_count = 0;
    bool leads = false;
    /// Until its timer has run out.
    bool campaigns = false;
    /// Whether it stands in applying_.
    bool is_applying = false;
    /// Whether it stands in due_, and in later_.
    bool is_due = false;
    bool is_for_later = false;
  };
  /// What one step gathers.
  struct Work {
    Now now;
    Choices& choices;
    Witness* witness;
    NodeEffects& effects;
    /// What groups other than the first send, as each has it: post() puts it behind their About.
    std::vector<std::pair<GroupId, Envelope>> mail{};
    ReadMail read_mail{};
    /// Spent on applying entries, as machine::Allowance counts it.
    std::uint64_t applied_work = 0;
    /// The first of applying_ has had its turn.
    bool has_given_turn = false;
  };

  // node.cc: from groups that are due to effects.
  void step_the_only(std::vector<Input>&& inputs, Work& work);
  void give(GroupId id, Input&& input);
  void make_due(GroupId id);
  void leave_for_later(GroupId id);
  void set_timer(GroupId id, Instant wake_at);
  void take_timers(Instant now);
  void find_due(Instant now);
  void step_due(Work& work);
  void step_group(GroupId id, std::vector<Input>&& inputs, Work& work);
  machine::Allowance allowance_of(GroupId id, const Work& work) const;
  void update_quota(GroupId id);
  void record_usage(GroupId id, std::span<const raft::Entry> appended);
  void gather(GroupId id, Effects&& did, Work& work);
  static void post(Work& work);
  void finish_write(Work& work);

  // routing.cc: from inputs to the groups that they are meant for.
  void overhear(const Input& input, Work& work);
  void route(Input& input, Work& work);
  void route(FromPeer& input, Work& work);
  void route(NodeId from, const ReadRound& round, Work& work);
  void route(FromClient& input, Work& work);
  std::optional<GroupId> group_for(const Ask& content) const;
  void pass_on_coordinator_output(Work& work);
  void count_request(GroupId id, NodeId through, Instant now);
  void ask_further_groups(ClientRef client, Listing& listing);
  void take_part_of_listing(ClientReply&& reply, Work& work);
  void take(Persisted input, Instant now);
  void take(BytesArriving input, Work& work);
  void take(DiskRoom input);
  void take(PeerGone input);
  void take(Retire input);
  void take(ConfirmCopy input);

  // rounds.cc: what a node does of its own accord.
  void hear(NodeId member, Instant now, const Pulse& pulse);
  void miss(NodeId member);
  void make_rounds(Work& work);
  void send_pulses(Work& work);
  bool can_lead(Instant now) const;
  void follow_placement();
  bool awaits_first_placement() const;
  Zones unrecorded_zones() const;
  void mind_the_first(const Steward& steward, Instant now);
  void end_the_change(const Steward& steward, Instant now);
  bool mind(GroupId id, const Steward& steward, Instant now);
  bool hand_over(GroupId id, const Steward& steward, Instant now);
  NodeId successor_of(GroupId id, const Steward& steward, Instant now) const;
  const raft::Raft& raft_of(GroupId id) const { return group(id).raft(); }

  Options options_;
  ValueCache cache_;
  DiskQuota disk_quota_;
  /// Unused with one group, which hears the clocks itself.
  Calendar clocks_;
  std::vector<Place> places_;
  /// None: each group has the limits to itself.
  std::optional<Pools> pools_;
  /// Groups that take a step in this one, and those that need one soon (Options::groups_per_step).
  std::vector<GroupId> due_;
  std::deque<GroupId> later_;
  /// Those whose time to campaign has come (Options::elections_max).
  std::deque<GroupId> restless_;
  /// Those with committed entries that wait for another step. They take turns at the large allowance.
  std::deque<GroupId> applying_;
  using Timer = std::pair<Instant, GroupId>;
  /// The earliest first. One that a group no longer wants is passed over when its time comes.
  std::priority_queue<Timer, std::vector<Timer>, std::greater<>> timers_;
  PersistSeq next_seq_{1};
  /// Who has a part in which of the writes that are under way.
  std::deque<std::pair<PersistSeq, GroupId>> writers_;
  std::map<ClientRef, Listing> listings_;
  Pipelines pipelines_;
  Liveness liveness_;
  LinkWindows windows_;
  /// The members of group 0 of which placement_ was made.
  raft::Configuration placed_by_;
  Placement placement_;
  /// Whether their annex says just that.
  bool is_placement_written_ = false;
  /// The one group that this node is moving; group 0: none.
  GroupId moving_;
  DiskWatch disk_;
  std::uint64_t room_bytes_ = UINT64_MAX;
  /// Since when the disk quota has been reached; kNever: it is not.
  Instant tight_since_ = kNever;
  Stall stall_;
  Instant round_at_;
  /// The last group that a round has looked at.
  GroupId minded_;
  /// All groups before it hold what their member may have promised.
  GroupId first_in_doubt_;
  std::uint64_t waiting_count_ = 0;
  std::uint64_t led_count_ = 0;
  std::uint64_t campaign_count_ = 0;
  bool is_retiring_ = false;
  /// As Shared::level.
  FeatureLevel level_ = kOldestLevel;
  Indirect<Coordinator> coordinator_;
};

}  // namespace pawl::node
