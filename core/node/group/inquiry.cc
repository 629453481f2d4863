#include "core/node/group/inquiry.h"

#include <algorithm>
#include <iterator>

#include "core/base/marks.h"
#include "core/base/member_id.h"
#include "core/node/effects.h"
#include "core/raft/raft.h"

namespace pawl::node {
namespace {

/// By their commit index alone, nodes that all restart would await a replaced one forever.
Reached how_far_is(const raft::Raft& raft) {
  PAWL_SOMETIMES("node.log-shows-a-membership-to-be-committed",
                 raft.proven_members().since > raft.settled_members().since);
  const LogIndex durable = raft.status().durable;
  return {.term = raft.term(),
          .last = {raft.term_at(durable).value_or(Term{}), durable},
          .settled = raft.proven_members(),
          .newest = {.since = raft.members_since(), .members = raft.members()}};
}

}  // namespace

bool asks_how_far(const FromPeer& input) {
  return std::ranges::any_of(input.messages, [](const PeerMessage& message) {
    const auto* how_far = std::get_if<HowFar>(&message);
    return how_far != nullptr && !how_far->reached;
  });
}

HowFar Inquiry::answer_to(const HowFar& question, const raft::Raft& raft) {
  return {.life = question.life, .reached = how_far_is(raft)};
}

bool Inquiry::begin_second_round() {
  if (is_second_round_) return false;
  is_second_round_ = true;
  ++life_;
  answers_.clear();
  return true;
}

void Inquiry::hear(NodeId from, const HowFar& answer) {
  PAWL_SOMETIMES("node.answer-is-for-an-earlier-life", answer.life != life_);
  if (answer.life == life_ && answer.reached) answers_.insert_or_assign(from, *answer.reached);
}

void Inquiry::notice(NodeId member) { speakers_.insert_or_assign(node_of(member), member); }

std::vector<raft::Configuration> Inquiry::configurations(const Reached& own) const {
  const raft::MembersSince* settled = &own.settled;
  for (const auto& [member, reached] : answers_)
    if (reached.settled.since > settled->since) settled = &reached.settled;
  std::vector<raft::Configuration> found;
  const auto add = [&](const raft::MembersSince& members) {
    // Whom an older list names may have left since.
    if (members.since < settled->since) return;
    found.push_back(members.members);
  };
  add(*settled);
  add(own.newest);
  for (const auto& [member, reached] : answers_) add(reached.newest);
  return found;
}

std::vector<NodeId> Inquiry::majority_of_copies(const raft::Raft& raft) const {
  const auto is_copy = [&](NodeId member) {
    const auto answer = answers_.find(member);
    return member == raft.options().self || (answer != answers_.end() && answer->second.is_copy);
  };
  for (const raft::Configuration& members : configurations(how_far_is(raft))) {
    for (const std::vector<NodeId>* voters : {&members.voters, &members.outgoing}) {
      std::vector<NodeId> copies;
      std::ranges::copy_if(*voters, std::back_inserter(copies), is_copy);
      if (2 * copies.size() > voters->size()) return copies;
    }
  }
  return {};
}

std::vector<NodeId> Inquiry::awaited(const raft::Raft& raft) const {
  const Reached own = how_far_is(raft);
  const NodeId self = raft.options().self;
  std::vector<NodeId> awaited;
  for (const raft::Configuration& members : configurations(own))
    std::ranges::copy_if(members.members(), std::back_inserter(awaited), [&](NodeId member) {
      return member != self && members.is_voter(member) && !answers_.contains(member);
    });
  std::erase_if(awaited, [&](NodeId member) {
    const bool is_removed = !stored_nodes_.empty() &&
                            std::ranges::count(stored_nodes_, node_of(member)) == 0 &&
                            own.settled.members.is_voter(member) && !own.newest.members.is_member(member);
    PAWL_SOMETIMES("node.removed-member-is-not-awaited", is_removed);
    return is_removed;
  });
  std::ranges::sort(awaited);
  awaited.erase(std::ranges::unique(awaited).begin(), awaited.end());
  return awaited;
}

std::vector<NodeId> Inquiry::to_ask(std::vector<NodeId> awaited) const {
  for (const auto& [node, member] : speakers_) {
    if (answers_.contains(member) || std::ranges::binary_search(awaited, member)) continue;
    PAWL_SOMETIMES("node.asks-a-member-that-its-old-folder-does-not-name");
    awaited.insert(std::ranges::lower_bound(awaited, member), member);
  }
  return awaited;
}

std::vector<NodeId> Inquiry::to_ask_again() {
  // Mostly who is awaited is only away for a while.
  constexpr std::uint64_t kOnceIn = 16;
  std::vector<NodeId> again;
  if (++times_asked_ % kOnceIn != 0) return again;
  for (const auto& [member, reached] : answers_) again.push_back(member);
  return again;
}

Term Inquiry::term() const {
  Term term;
  for (const auto& [member, reached] : answers_) term = std::max(term, reached.term);
  return term;
}

raft::LogPosition Inquiry::last() const {
  raft::LogPosition last;
  for (const auto& [member, reached] : answers_) last = std::max(last, reached.last);
  return last;
}

}  // namespace pawl::node
