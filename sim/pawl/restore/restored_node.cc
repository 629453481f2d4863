#include "sim/pawl/restore/restored_node.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "core/base/check.h"
#include "core/base/member_id.h"
#include "core/recovery/suspension_check.h"
#include "sim/pawl/restore/old_cluster.h"

namespace pawl::sim {
namespace {

constexpr NodeId kRestoredNode{1};

DiskImage image_of(const recovery::GroupState& state, const raft::Configuration& members,
                   recovery::ValueStore& values) {
  StatePart part{state.time, state.rows, {}};
  for (machine::Row& row : part.rows) {
    auto* stored = std::get_if<machine::StoreRow>(&row);
    if (stored == nullptr || !stored->version || !stored->version->is_cold()) continue;
    const std::optional<Bytes> value = values.load(stored->version->value());
    PAWL_CHECK(value.has_value());
    stored->version = store::with_loaded_value(*stored->version, *value);
  }
  node::Persist write;
  write.log.hard = raft::HardState{.term = state.last.term, .voted_for = kNobody};
  write.log.reset_to = state.last;
  write.log.members = members;
  write.state = node::StateWrite{true, {std::make_shared<const StatePart>(std::move(part))}};
  DiskImage image;
  image.apply(std::move(write));
  return image;
}

}  // namespace

RestoredNode::RestoredNode(const recovery::Recovered& recovered, recovery::ValueStore& values, WallTime wall,
                           Choices& choices, std::uint64_t nodes)
    : choices_(&choices), now_{Instant{1}, wall} {
  node::Options options;
  options.groups = recovered.states.size();
  for (const recovery::GroupState& state : recovered.states) start_times_.push_back(state.time);
  options.raft.self = kRestoredNode;
  for (NodeId id{1}; id.value <= nodes; id = id.next()) options.raft.members.voters.push_back(id);
  const std::vector<NodeId>& ids = options.raft.members.voters;
  const auto configurations = recovery::initial_configurations(recovered, kRestoredNode, ids);
  std::vector<DiskImage> images;
  for (std::size_t group = 0; group < options.groups; ++group)
    images.push_back(image_of(recovered.states[group], configurations[group], values));
  members_.push_back({options, Folder(std::move(images))});
  for (const NodeId id : std::span(ids).subspan(1)) {
    options.raft.self = later_member(id, id.value);
    members_.push_back({options, Folder(std::vector<DiskImage>(options.groups))});
  }
  crash_and_restart();
}

void RestoredNode::start(Member& member) {
  ++member.options.life;
  member.rows = {};
  member.inbox.clear();
  member.wake_at = now_.monotonic;
  member.node.emplace(member.options, member.folder.boot(), now_, *choices_);
}

/// Every write was durable at once, and boot() leaves out the rows that were not.
void RestoredNode::crash_and_restart() {
  for (Member& member : members_) start(member);
}

void RestoredNode::step(Instant limit) {
  Instant next = limit;
  for (const Member& member : members_)
    next = std::min(next, member.inbox.empty() ? member.wake_at : now_.monotonic);
  const Duration passed = std::max(microseconds(20), next - now_.monotonic);
  now_ = {now_.monotonic + passed, now_.wall + passed};
  for (Member& member : members_)
    if (!member.inbox.empty() || member.wake_at <= now_.monotonic) step(member);
}

void RestoredNode::step(Member& member) {
  const NodeId self = member.options.raft.self;
  const raft::Configuration& known = member.node->group(kFirstGroup).raft().members();
  member.inbox.emplace_back(node::TimerFired{});
  for (const Member& other : members_)
    if (!known.is_member(other.options.raft.self) && &other != &member)
      member.inbox.emplace_back(node::GuestHeard{other.options.raft.self});
  node::NodeEffects effects = member.node->step(now_, std::exchange(member.inbox, {}), *choices_);
  member.wake_at = effects.wake_at;
  for (node::ClientReply& reply : effects.reply)
    if (reply.client == client_) response_ = std::move(reply.outcome);
  for (node::Envelope& envelope : effects.send)
    for (Member& other : members_)
      if (other.options.raft.self == envelope.to)
        other.inbox.emplace_back(node::FromPeer{self, std::move(envelope.messages)});
  if (!effects.write.parts.empty()) {
    const PersistSeq seq = effects.write.seq;
    member.rows.note(effects.write);
    member.folder.apply(std::move(effects.write));
    member.rows.tell(seq, member.inbox);
    member.inbox.emplace_back(node::Persisted{seq});
  }
  for (const node::ReadRows& wanted : effects.read) member.inbox.emplace_back(member.folder.find(wanted));
}

bool RestoredNode::await_all_voters() {
  const auto votes_everywhere = [&](const Member& member) {
    for (GroupId id; id.value < member.options.groups; id = id.next()) {
      const raft::Configuration& members = member.node->group(id).raft().settled_members().members;
      if (members.is_joint() || members.voters.size() != members_.size() ||
          !members.is_voter(member.options.raft.self))
        return false;
    }
    return true;
  };
  for (const Instant deadline = now_.monotonic + seconds(30); now_.monotonic < deadline;
       wait(milliseconds(100)))
    if (std::ranges::all_of(members_, votes_everywhere)) return true;
  return false;
}

void RestoredNode::wait(Duration duration) {
  for (const Instant until = now_.monotonic + duration; now_.monotonic < until;) step(until);
}

machine::Outcome RestoredNode::ask(const node::Ask& content) {
  const auto* request = std::get_if<machine::Request>(&content);
  for (const Instant deadline = now_.monotonic + seconds(10); now_.monotonic < deadline;
       wait(milliseconds(10))) {
    client_ = client_.next();
    Member& member = members_[client_.value % members_.size()];
    // The host of a node that has not learned the feature level yet sends its clients elsewhere.
    if (member.node->highest_level() < members_.front().node->highest_level()) continue;
    const bool is_joining = recovery::is_joining(*member.node);
    if (request != nullptr && (is_joining || recovery::has_suspensions(*member.node))) {
      auto refusal = recovery::check_suspensions(*member.node, *request, is_joining);
      // A node that is still getting its replicas may refuse too much, but never too little.
      if (refusal && &member != &members_.front()) continue;
      if (refusal) return std::unexpected(*std::move(refusal));
    }
    response_.reset();
    member.inbox.emplace_back(node::FromClient{client_, content, node::WhenNotLeader::Forward});
    while (!response_ && now_.monotonic < deadline) step(deadline);
    if (response_ && (response_->has_value() || response_->error().code != ErrorCode::NotLeader)) {
      // The first node learns of the commit with the next heartbeat.
      if (members_.size() > 1 && request != nullptr)
        wait(member.options.raft.heartbeat_interval + milliseconds(1));
      return *response_;
    }
  }
  return std::unexpected(Error{ErrorCode::TimedOut, "the restored node does not respond"});
}

bool RestoredNode::has_valid_checkpoints() const {
  return std::ranges::all_of(members_.front().folder.groups(), [](const DiskImage& image) {
    machine::StateMachine joining;
    const auto accepts = [&](const machine::Row& row) { return joining.restore(row); };
    return std::ranges::all_of(checkpoint_of(image).rows, accepts) && joining.is_whole();
  });
}

std::vector<recovery::Survivor> RestoredNode::survivors() const {
  std::vector<recovery::Survivor> copies;
  for (const Member& member : members_) {
    const NodeId self = member.options.raft.self;
    copies.push_back(
        {.member = self, .groups = {}, .level = members_.front().node->highest_level(), .is_copy = true});
    for (node::Boot& boot : member.folder.boot())
      copies.back().groups.push_back(
          recovery::group_copy(std::move(boot), self, member.options.raft.members));
  }
  return copies;
}

}  // namespace pawl::sim
