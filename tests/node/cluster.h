#pragma once
// A few nodes in one test, without faults of their own: messages and writes wait until the test lets them
// through, so a story decides what happens when. Verbs: tick, deliver, sync, settle, ask, answer.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/member_id.h"
#include "core/node/group/group.h"

namespace pawl::node {

/// Always the same choice: the node with the smallest id campaigns first.
class FixedChoices final : public Choices {
 public:
  explicit FixedChoices(std::uint64_t fixed) : fixed_(fixed) {}
  std::uint64_t choose(const char*, std::uint64_t count) override { return std::min(fixed_, count - 1); }

 private:
  std::uint64_t fixed_;
};

class Cluster {
 public:
  explicit Cluster(std::uint64_t size, Options options = {}) {
    for (std::uint64_t id = 1; id <= size; ++id) members_.push_back(NodeId{id});
    options.raft.members.voters = members_;
    options_ = options;
    for (const NodeId id : members_) {
      Options mine = options;
      mine.raft.self = id;
      mine.life = id.value;
      FixedChoices choices(id.value * 50);
      places_.emplace(id, Place{Group(mine, Boot{}, now(), choices), {}, {}, {}, kNever});
    }
  }

  Now now() const { return {time_, WallTime{1'700'000'000'000'000'000 + time_.ns}}; }
  /// The node's calendar is so far ahead.
  void set_clock(std::uint64_t id, Duration ahead) { clocks_[NodeId{id}] = ahead; }
  /// When the node wants to be asked again.
  Instant wake_at(std::uint64_t id) { return places_.at(NodeId{id}).wake_at; }
  Group& node(std::uint64_t id) { return places_.at(NodeId{id}).node; }
  const std::vector<Event>& events(std::uint64_t id) { return places_.at(NodeId{id}).events; }

  /// Of the states that nodes have handed to their hosts to let go of.
  const std::vector<Digest>& discarded() const { return discarded_; }

  /// Gives the node inputs; its effects wait.
  void step(std::uint64_t id, std::vector<Input> inputs, Stall stall = {}) {
    Place& place = places_.at(NodeId{id});
    FixedChoices choices(node_of(NodeId{id}).value * 50);
    Now mine = now();
    mine.wall = mine.wall + clocks_[NodeId{id}];
    for (const NodeId guest : members_)
      if (is_guest(guest) && guest != NodeId{id}) inputs.emplace_back(GuestHeard{guest});
    Effects effects = place.node.step(mine, std::move(inputs), choices, {.stall = stall});
    if (effects.persist) {
      place.writes.push_back(*effects.persist);
      place.written.push_back(*std::move(effects.persist));
    }
    for (const ReadRows& wanted : effects.read) place.wanted.push_back(wanted);
    for (const auto& state : effects.discard) discarded_.push_back(state->digest());
    for (Envelope& envelope : effects.send) mail_.push_back({NodeId{id}, std::move(envelope)});
    for (ClientReply& reply : effects.reply) answers_.emplace(reply.client, std::move(reply));
    for (Event& event : effects.events) place.events.push_back(std::move(event));
    place.wake_at = effects.wake_at;
  }
  void step(std::uint64_t id, Input input) {
    std::vector<Input> inputs;
    inputs.push_back(std::move(input));
    step(id, std::move(inputs));
  }

  /// The node's last step takes that long. Its next one has the request, if one has arrived meanwhile.
  ClientRef stall(std::uint64_t id, Duration duration, std::optional<Ask> request = std::nullopt) {
    const Instant from = std::exchange(time_, time_ + duration);
    const ClientRef client{next_client_++};
    std::vector<Input> inputs;
    if (request) inputs.emplace_back(FromClient{client, *std::move(request)});
    step(id, std::move(inputs), {from, time_});
    return client;
  }
  /// Time passes; every node looks at its timers.
  void tick(Duration duration) {
    time_ = time_ + duration;
    for (const NodeId id : members_) step(id.value, TimerFired{});
  }
  /// The node's disk catches up, unless it hangs.
  void sync(std::uint64_t id) {
    Place& place = places_.at(NodeId{id});
    if (hung_.contains(NodeId{id})) return;
    for (const ReadRows& wanted : std::exchange(place.wanted, {})) step(id, place.rows.read(wanted));
    if (place.writes.empty()) return;
    const PersistSeq last = place.writes.back().seq;
    for (const Persist& write : std::exchange(place.writes, {})) place.rows.take(write);
    std::vector<Input> inputs{Persisted{last}};
    inputs.emplace_back(RowsPersisted{place.rows.applied});
    step(id, std::move(inputs));
  }
  /// All mail that is under way arrives, but for what a cut holds back.
  void deliver() {
    std::deque<std::pair<NodeId, Envelope>> mail = std::exchange(mail_, {});
    for (auto& [from, envelope] : mail) {
      if (cut_.contains(from) || cut_.contains(envelope.to) || !places_.contains(envelope.to)) continue;
      step(envelope.to.value, FromPeer{from, std::move(envelope.messages)});
    }
  }
  /// Mail and disks until nothing is left to do.
  void settle() {
    for (int round = 0; round < 200; ++round) {
      bool is_quiet = mail_.empty();
      for (auto& [id, place] : places_)
        is_quiet = is_quiet && ((place.writes.empty() && place.wanted.empty()) || hung_.contains(id));
      if (is_quiet) return;
      for (const NodeId id : members_) sync(id.value);
      deliver();
    }
  }
  /// Ticks until a node leads that the others can hear; its id.
  std::uint64_t elect() {
    for (int round = 0; round < 100; ++round) {
      tick(milliseconds(50));
      settle();
      for (const NodeId id : members_) {
        if (!cut_.contains(id) && node(id.value).raft().is_leader()) return id.value;
      }
    }
    return 0;
  }
  /// The node comes back with a new folder, and the others hear of it. Which member it is now.
  std::uint64_t wipe(std::uint64_t id, std::uint64_t folder) {
    std::erase(members_, NodeId{id});
    places_.erase(NodeId{id});
    const NodeId guest = later_member(node_of(NodeId{id}), folder);
    for (const NodeId other : members_) step(other.value, PeerGone{NodeId{id}});
    Options mine = options_;
    mine.raft.self = guest;
    FixedChoices choices(node_of(guest).value * 50);
    members_.push_back(guest);
    places_.emplace(guest, Place{Group(mine, Boot{}, now(), choices), {}, {}, {}, kNever});
    return guest.value;
  }
  /// The node comes back with the folder that it had before it did anything, and knows that it may be old.
  void put_back(std::uint64_t id) {
    const NodeId self{id};
    places_.erase(self);
    // Hosts drop what its earlier process still says (asks_how_far).
    std::erase_if(mail_, [self](const auto& letter) { return letter.first == self; });
    for (const NodeId other : members_)
      if (other != self) step(other.value, PeerGone{self});
    Options mine = options_;
    mine.raft.self = self;
    mine.raft.may_be_old = true;
    mine.life = ++lives_;
    FixedChoices choices(node_of(self).value * 50);
    places_.emplace(self, Place{Group(mine, Boot{}, now(), choices), {}, {}, {}, kNever});
  }
  /// The node's mail is lost, both ways, from now on.
  void cut(std::uint64_t id) { cut_.insert(NodeId{id}); }
  void heal() { cut_.clear(); }
  /// It is cut off, and the others hear that its process is gone.
  void lose(std::uint64_t id) {
    cut(id);
    for (const NodeId other : members_)
      if (other != NodeId{id}) step(other.value, PeerGone{NodeId{id}});
  }
  /// The node's disk writes nothing, from now on, until it goes on.
  void hang(std::uint64_t id) { hung_.insert(NodeId{id}); }
  void go_on(std::uint64_t id) { hung_.erase(NodeId{id}); }
  /// All that the node wanted written, in order.
  const std::vector<Persist>& written(std::uint64_t id) { return places_.at(NodeId{id}).written; }
  /// Time passes in small steps, in which all that can be done is done.
  void pass(Duration duration) {
    for (Duration passed; passed < duration; passed = passed + milliseconds(25)) {
      tick(milliseconds(25));
      settle();
    }
  }
  std::deque<std::pair<NodeId, Envelope>>& mail() { return mail_; }

  /// A client asks the node; the number finds the answer.
  ClientRef ask(std::uint64_t id, Ask content, WhenNotLeader when_not_leader = WhenNotLeader::Refuse) {
    const ClientRef client{next_client_++};
    step(id, FromClient{client, std::move(content), when_not_leader});
    return client;
  }
  /// The answer, if it came.
  std::optional<ClientReply> answer(ClientRef client) const {
    const auto found = answers_.find(client);
    if (found == answers_.end()) return std::nullopt;
    return found->second;
  }

 private:
  /// Whether it is there with a folder that it does not know to be a member's.
  bool is_guest(NodeId member) {
    if (node_of(member) == member || cut_.contains(member) || !places_.contains(member)) return false;
    return !node(member.value).raft().settled_members().members.is_member(member);
  }
  /// The rows on a disk. A state is read in parts of one row.
  struct Rows {
    std::map<machine::RowKey, machine::Row> rows;
    LogIndex applied;
    ClusterTime time;
    std::map<machine::RowKey, machine::Row> arriving;
    std::vector<machine::Row> view;

    void take(const Persist& write) {
      if (write.state) {
        if (write.state->is_new) arriving.clear();
        for (const auto& part : write.state->parts)
          for (const machine::Row& row : part->rows) arriving.insert_or_assign(machine::key_of(row), row);
      }
      if (write.log.reset_to) {
        rows = std::exchange(arriving, {});
        applied = write.log.reset_to->index;
        time = write.state->parts.back()->time;
      }
      if (!write.rows) return;
      for (const machine::RowChange& change : write.rows->changes.apart()) {
        if (change.row)
          rows.insert_or_assign(change.key, *change.row);
        else
          rows.erase(change.key);
      }
      applied = write.rows->applied;
      time = write.rows->applied_time;
    }
    RowsRead read(const ReadRows& wanted) {
      if (wanted.part == 0) {
        view.clear();
        // Disks have the head first, then the requests, then roots before locks and sequences.
        for (const std::size_t kind : {3U, 2U, 4U, 1U, 0U})
          for (const auto& [key, row] : rows)
            if (key.index() == kind) view.push_back(row);
      }
      return {.reader = wanted.reader,
              .part = wanted.part,
              .applied = applied,
              .applied_time = time,
              .rows = {view.at(wanted.part)},
              .is_final = wanted.part + 1 == view.size()};
    }
  };
  struct Place {
    Group node;
    std::vector<Persist> writes;
    std::vector<Persist> written;
    std::vector<Event> events;
    Instant wake_at;
    std::vector<ReadRows> wanted{};
    Rows rows{};
  };
  Options options_;
  std::vector<Digest> discarded_;
  std::vector<NodeId> members_;
  std::map<NodeId, Place> places_;
  std::deque<std::pair<NodeId, Envelope>> mail_;
  std::map<ClientRef, ClientReply> answers_;
  std::map<NodeId, Duration> clocks_;
  std::set<NodeId> cut_;
  std::set<NodeId> hung_;
  Instant time_{1'000'000'000};
  std::uint64_t next_client_ = 1;
  std::uint64_t lives_ = 1000;
};

}  // namespace pawl::node
