// How the members of a group change, while it serves (Raft thesis, chapter 4): learners first get the log;
// then the old and the new voters together decide that the new ones do from now on. The leader takes each
// step by itself when the one before it is committed.

#include <algorithm>
#include <utility>

#include "core/base/marks.h"
#include "core/raft/raft.h"

namespace pawl::raft {
namespace {

/// Who lacks no more than so many entries is about to have them all.
constexpr std::uint64_t kNearlyAll = 1000;

}  // namespace

std::string_view Raft::change_members(Instant now, Configuration target) {
  advance_now(now);
  if (target.addresses.empty()) target.addresses = members().addresses;
  if (target.annex.empty()) target.annex = members().annex;
  target.level = std::max(target.level, members().level);
  if (const std::string_view why = refusal_of_members(target); !why.empty()) return why;
  if (target.voters != members().voters) target.outgoing = members().voters;
  append_members(std::move(target));
  return {};
}

std::string_view Raft::refusal_of_members(const Configuration& target) const {
  const auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return "this node is not the leader";
  if (leader->transfer) return "a leadership transfer is in progress";
  return why_not(*leader, target);
}

/// Why the members cannot become those now; empty if they can.
std::string_view Raft::why_not(const Leader& leader, const Configuration& target) const {
  if (target.voters.empty()) return "no voters would remain";
  if (members().is_joint() || memberships_.newest_index() > commit_)
    return "another membership change is in progress";
  // Until then nobody knows which of an earlier leader's changes stands.
  if (commit_ < leader.no_op) return "the leader has not committed an entry in its term yet";
  if (target == members()) return "the membership is already as requested";
  for (const NodeId voter : target.voters)
    if (options_.promotes_learners && !members().is_voter(voter) && !is_caught_up(leader, voter))
      return "a new voter has not caught up with the log: add it as a learner first";
  const std::uint64_t heard = committed_position(target, [&](NodeId node) -> std::uint64_t {
    const Progress* follower = leader.find(node);
    const bool is_there = node == options_.self ||
                          (follower != nullptr && now_ < follower->heard_at + options_.election_timeout);
    return is_there ? 1 : 0;
  });
  if (heard == 0) return "no majority of the new voters is reachable";
  return {};
}

bool Raft::is_caught_up(const Leader& leader, NodeId node) const {
  const Progress* follower = leader.find(node);
  if (node == options_.self) return true;
  return follower != nullptr && follower->mode() == Progress::Mode::Replicate &&
         follower->match() >= everywhere_ && follower->match().value + kNearlyAll >= log_.last_index().value;
}

const MembersSince& Raft::proven_members() const {
  return memberships_.since(std::max(commit_, memberships_.surely_committed()));
}

bool Raft::has_log(NodeId member) const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && is_caught_up(*leader, member);
}

void Raft::append_members(Configuration configuration) {
  std::size_t bytes = 16 * (configuration.members().size() + configuration.bystanders.size());
  bytes += configuration.annex.size();
  for (const MemberAddress& it : configuration.addresses) bytes += 16 + it.address.size();
  const LogIndex index = log_.last_index().next();
  if (!options_.ends_changes) configuration.as_of = configuration.is_joint() ? index : LogIndex{};
  log_.append({.term = hard_.term,
               .index = index,
               .bytes = static_cast<std::uint32_t>(bytes),
               .command = nullptr,
               .members = std::make_shared<const Configuration>(configuration)});
  adopt_members(index, std::move(configuration));
}

/// From the moment in which it is in the log (Raft thesis 4.1).
void Raft::adopt_members(LogIndex index, Configuration configuration) {
  output_.events.push_back(MembersChanged{.index = index, .members = configuration});
  memberships_.add(index, std::move(configuration));
  follow_members();
}

void Raft::follow_members() {
  auto* leader = std::get_if<Leader>(&role_);
  if (leader == nullptr) return postpone_election();
  std::vector<Progress> followers;
  for (const NodeId member : members().members()) {
    if (member == options_.self) continue;
    if (Progress* known = leader->find(member))
      followers.push_back(std::move(*known));
    else
      followers.emplace_back(member, log_.last_index(), now_);
  }
  leader->followers = std::move(followers);
  follow_bystanders(*leader);
  // Who kept entries from being dropped may be gone.
  everywhere_ = std::max(everywhere_, held_by_all(*leader));
  if (leader->transfer && leader->find(leader->transfer->target) == nullptr) leader->transfer.reset();
}

/// Whether this node leads, and the last step of a change is committed.
bool Raft::can_go_on_changing() const {
  const auto* leader = std::get_if<Leader>(&role_);
  return leader != nullptr && memberships_.newest_index() <= commit_ && commit_ >= leader->no_op;
}

void Raft::go_on_changing() {
  if (!can_go_on_changing()) return;
  const Leader& leader = std::get<Leader>(role_);
  const Configuration& now = members();
  if (now.is_joint()) {
    if (options_.ends_changes) leave_joint();
    return;
  }
  if (!now.is_voter(options_.self)) return leave(leader);
  if (!now.learners.empty() && !leader.transfer && options_.promotes_learners) promote_learners(leader);
}

void Raft::end_change(Instant now) {
  advance_now(now);
  if (can_go_on_changing() && members().is_joint()) leave_joint();
}

void Raft::leave_joint() {
  Configuration next = members();
  next.outgoing.clear();
  append_members(std::move(next));
}

/// Of two nodes the second stays a learner: as a voter it would only be one more that can stop the other.
void Raft::promote_learners(const Leader& leader) {
  Configuration target = members();
  target.learners.clear();
  for (const NodeId learner : members().learners)
    (is_caught_up(leader, learner) ? target.voters : target.learners).push_back(learner);
  std::sort(target.voters.begin(), target.voters.end());
  if (target.voters.size() == 2 || target.voters == members().voters) return;
  if (!why_not(leader, target).empty()) return;
  target.outgoing = members().voters;
  PAWL_SOMETIMES("raft.learners-become-voters");
  append_members(std::move(target));
}

/// Raft thesis 4.2.2: a leader that is no member any more leads until that is committed.
void Raft::leave(const Leader& leader) {
  PAWL_SOMETIMES("raft.removed-leader-leaves");
  const Progress* best = nullptr;
  for (const Progress& it : leader.followers)
    if (members().is_voter(it.node()) && (best == nullptr || it.match() > best->match())) best = &it;
  if (best != nullptr) send(best->node(), CampaignNow{.term = hard_.term});
  become(Follower{});
  election_at_ = kNever;
}

}  // namespace pawl::raft
