#pragma once
// A few nodes of several groups that run by themselves, a millisecond at a time: mail and writes take one
// each. A story only says who is there and who asks.

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/node/node.h"
#include "tests/node/cluster.h"

namespace pawl::node {

class Nodes {
 public:
  /// Nodes 1 to `founders` begin the cluster.
  Nodes(std::uint64_t founders, Options options) : options_(std::move(options)) {
    for (NodeId id{1}; id.value <= founders; id = id.next()) options_.raft.members.voters.push_back(id);
    for (const NodeId id : options_.raft.members.voters) start(id);
  }

  /// With an empty folder.
  void start(NodeId id) {
    Options own = options_;
    own.raft.self = id;
    own.life = id.value;
    FixedChoices choices(id.value * 40);
    places_.emplace(id, Place{Node(own, {}, now(), choices), {}, time_});
  }
  const Node& node(std::uint64_t id) const { return places_.at({id}).node; }
  const raft::Raft& raft(std::uint64_t id, GroupId group) const { return node(id).group(group).raft(); }
  /// Among those who are not cut off; 0: nobody.
  std::uint64_t leader(GroupId group) const {
    for (const auto& [id, place] : places_)
      if (!cut_.contains(id) && raft(id.value, group).is_leader()) return id.value;
    return 0;
  }

  /// As the node's clocks show it; 0: the true time.
  Now now(std::uint64_t id = 0) const {
    const Duration ahead = clocks_.contains({id}) ? clocks_.at({id}) : Duration{};
    return {time_, WallTime{1'700'000'000'000'000'000 + time_.ns} + ahead};
  }
  void set_clock(std::uint64_t id, Duration ahead) { clocks_[{id}] = ahead; }
  void set_volume(const Volume& volume) {
    for (auto& [id, place] : places_) place.node.set_volume(volume);
  }
  void set_volume(std::uint64_t id, const Volume& volume) { places_.at({id}).node.set_volume(volume); }

  /// For its next step.
  void give(std::uint64_t id, Input input) { places_.at({id}).inputs.push_back(std::move(input)); }
  /// Its mail is lost, both ways.
  void cut(std::uint64_t id) { cut_.insert({id}); }
  /// Messages in this direction are lost.
  void cut_link(std::uint64_t from, std::uint64_t to) { cut_links_.emplace(NodeId{from}, NodeId{to}); }
  /// From now on checkpoints become durable, so values are evicted. All of them must be `value`, and all
  /// nodes but `slow` can read them.
  void store_values(Bytes value, std::uint64_t slow) { stored_ = {std::move(value), {slow}}; }
  void heal() {
    cut_.clear();
    cut_links_.clear();
  }

  ClientRef ask(std::uint64_t id, Ask content, WhenNotLeader when_not_leader = WhenNotLeader::Forward) {
    last_client_ = last_client_.next();
    give(id, FromClient{last_client_, std::move(content), when_not_leader});
    return last_client_;
  }
  /// Asks, and waits for the answer.
  ClientReply call(std::uint64_t id, Ask content, WhenNotLeader when_not_leader = WhenNotLeader::Forward) {
    const ClientRef client = ask(id, std::move(content), when_not_leader);
    while (!answers_.contains(client)) pass(milliseconds(1));
    return answers_.at(client);
  }

  /// Null: it still waits.
  const ClientReply* answer_to(ClientRef client) const {
    return answers_.contains(client) ? &answers_.at(client) : nullptr;
  }

  void pass(Duration duration) {
    for (const Instant end = time_ + duration; time_ < end;) {
      time_ = time_ + milliseconds(1);
      std::vector<std::pair<NodeId, NodeEffects>> all;
      for (auto& [id, place] : places_) {
        if (place.inputs.empty() && time_ < place.wake_at) continue;
        FixedChoices choices(id.value * 40);
        all.emplace_back(id, place.node.step(now(id.value), std::move(place.inputs), choices));
      }
      for (auto& [id, effects] : all) perform(id, effects);
    }
  }

  /// Of which groups anything was said since the last call.
  std::set<GroupId> take_spoken_of() { return std::exchange(spoken_of_, {}); }
  /// The most groups that had a part in one write.
  std::size_t widest_write() const { return widest_write_; }
  std::size_t count_disbelieved() const { return disbelieved_; }

 private:
  struct Place {
    Node node;
    std::vector<Input> inputs;
    Instant wake_at;
  };

  static RowsRead all_rows(const Group& group, const ReadRows& wanted) {
    const Status status = group.status();
    std::vector<machine::Row> rows = group.machine().rows();
    // The head comes first. No story here has remembered requests, which would come next.
    std::ranges::rotate(rows, rows.end() - 1);
    return {.reader = wanted.reader,
            .part = 0,
            .applied = status.applied,
            .applied_time = status.applied_time,
            .rows = std::move(rows),
            .is_final = true,
            .group = wanted.group};
  }

  void perform(NodeId id, NodeEffects& effects) {
    places_.at(id).wake_at = effects.wake_at;
    widest_write_ = std::max(widest_write_, effects.write.parts.size());
    if (effects.write.must_sync) give(id.value, Persisted{effects.write.seq});
    for (const ReadRows& wanted : effects.read)
      give(id.value, all_rows(node(id.value).group(wanted.group), wanted));
    for (const Persist& part : effects.write.parts)
      if (stored_ && part.rows) give(id.value, RowsPersisted{part.rows->applied, part.group});
    for (const ReadValues& wanted : effects.load)
      if (stored_ && id != stored_->second)
        give(id.value, ValuesRead{std::vector(wanted.values.size(), stored_->first), wanted.group});
    for (ClientReply& reply : effects.reply) answers_.emplace(reply.client, std::move(reply));
    for (const GroupEvents& of_group : effects.events) {
      for (const Event& event : of_group.events) {
        const auto* inner = std::get_if<raft::Event>(&event);
        if (inner != nullptr && std::holds_alternative<raft::Disbelieved>(*inner)) ++disbelieved_;
      }
    }
    for (Envelope& envelope : effects.send) {
      for (const PeerMessage& message : envelope.messages)
        if (const auto* about = std::get_if<About>(&message)) spoken_of_.insert(about->group);
      if (!cut_.contains(id) && !cut_.contains(envelope.to) && !cut_links_.contains({id, envelope.to}))
        give(envelope.to.value, FromPeer{id, std::move(envelope.messages)});
    }
  }

  Options options_;
  Instant time_{1'000'000'000};
  std::map<NodeId, Place> places_;
  std::set<NodeId> cut_;
  std::set<std::pair<NodeId, NodeId>> cut_links_;
  std::map<NodeId, Duration> clocks_;
  std::map<ClientRef, ClientReply> answers_;
  std::optional<std::pair<Bytes, NodeId>> stored_;
  ClientRef last_client_;
  std::set<GroupId> spoken_of_;
  std::size_t widest_write_ = 0;
  std::size_t disbelieved_ = 0;
};

}  // namespace pawl::node
