#include "sim/pawl/group_steps.h"

#include <utility>

#include "core/base/check.h"
#include "core/base/member_id.h"
#include "core/base/overloaded.h"

namespace pawl::sim {
namespace {

void hear(const node::Input& input, std::vector<Heard>& heard) {
  using What = Heard::What;
  if (const auto* gone = std::get_if<node::PeerGone>(&input)) heard.push_back({gone->peer, What::HangUp, {}});
  const auto* from_peer = std::get_if<node::FromPeer>(&input);
  if (from_peer == nullptr) return;
  const auto what_asks = [](const raft::VoteRequest& it) {
    return it.urgency == raft::Urgency::Patient ? What::Candidate : What::HandOver;
  };
  for (const node::PeerMessage& message : from_peer->messages) {
    const auto* said = std::get_if<raft::Message>(&message);
    if (said == nullptr) continue;
    const What what = std::visit(Overloaded{[&](const raft::VoteRequest& it) { return what_asks(it); },
                                            [](const raft::VoteReply&) { return What::Vote; },
                                            [](const raft::AppendRequest&) { return What::Leader; },
                                            [](const raft::AppendReply&) { return What::Answer; },
                                            [](const raft::AppendRefusal&) { return What::Answer; },
                                            [](const raft::SnapshotRequest&) { return What::Leader; },
                                            [](const raft::SnapshotReply&) { return What::Answer; },
                                            [](const raft::StandBy&) { return What::Leader; },
                                            [](const raft::StandingBy&) { return What::Answer; },
                                            [](const raft::CampaignNow&) { return What::HandOver; }},
                                 *said);
    heard.push_back({from_peer->from, what, raft::term_of(*said)});
  }
}

}  // namespace

GroupSteps::GroupSteps(const node::Node& node) : steps_(node.group_count()) {
  for (GroupId group; group.value < steps_.size(); group = group.next())
    steps_[group.value].status = node.group(group).status();
}

void GroupSteps::begin() {
  for (GroupStep& step : steps_) {
    if (!std::exchange(step.is_new, false)) continue;
    step.heard.clear();
    step.events.clear();
    step.asked.clear();
    step.replies.clear();
    step.free_bytes.clear();
  }
}

void GroupSteps::before_step(GroupId group, std::span<const node::Input> inputs) {
  GroupStep& step = steps_[group.value];
  // Else the oracles would not see the group as its first step left it.
  PAWL_CHECK(!step.is_new);
  step.is_new = true;
  for (const node::Input& input : inputs) {
    hear(input, step.heard);
    if (const auto* it = std::get_if<node::Persisted>(&input)) step.persisted = it->seq;
    if (const auto* it = std::get_if<node::DiskRoom>(&input)) step.free_bytes.push_back(it->bytes);
    const auto* asked = std::get_if<node::FromClient>(&input);
    if (asked != nullptr && steps_.size() > 1) step.asked.push_back(*asked);
  }
}

void GroupSteps::after_step(GroupId group, const node::Effects& effects) {
  GroupStep& step = steps_[group.value];
  step.wake_at = effects.wake_at;
  if (steps_.size() == 1) return;
  step.replies = effects.reply;
  for (node::ClientReply& reply : step.replies) reply.leader = node_of(reply.leader);
}

void GroupSteps::end(const node::Node& node, std::vector<node::GroupEvents>&& events) {
  for (node::GroupEvents& told : events) steps_[told.group.value].events.swap(told.events);
  for (GroupId group; group.value < steps_.size(); group = group.next())
    if (steps_[group.value].is_new) steps_[group.value].status = node.group(group).status();
}

}  // namespace pawl::sim
