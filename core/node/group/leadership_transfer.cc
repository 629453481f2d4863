#include "core/node/group/leadership_transfer.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/marks.h"

namespace pawl::node {

void LeadershipTransfer::begin(NodeId successor, const Liveness* liveness, StepContext& ctx) {
  const bool can = successor == kNobody ? ctx.raft.is_leader() && !ctx.raft.status().is_handing_over
                                        : ctx.raft.refusal_of_successor(successor).empty();
  if (!can || plan_) return;
  const Instant now = ctx.now.monotonic;
  const Duration timeout = ctx.options.raft.election_timeout;
  Parting plan{.successor = successor, .term = ctx.raft.term(), .until = now + timeout};
  for (const raft::Progress& follower : ctx.raft.followers())
    if (now < follower.heard_at + timeout) plan.awaited.push_back(follower.node());
  for (const raft::Bystander& it : ctx.raft.bystanders())
    if (liveness != nullptr && liveness->is_alive(it.node)) plan.awaited.push_back(it.node);
  for (const NodeId node : plan.awaited) ctx.mail_to(node).emplace_back(HoldOn{plan.term});
  plan_ = std::move(plan);
}

void LeadershipTransfer::on_hold(HoldOn message, NodeId from, StepContext& ctx) {
  if (message.term != ctx.raft.term()) return;
  if (plan_) std::erase(plan_->awaited, from);
  if (ctx.raft.is_leader() || ctx.raft.leader() != from) return;
  hold(ctx);
  ctx.mail_to(from).emplace_back(message);
}

void LeadershipTransfer::observe(const raft::Message& message, const StepContext& ctx) {
  const auto* vote = std::get_if<raft::VoteRequest>(&message);
  const bool is_hand_over = std::holds_alternative<raft::CampaignNow>(message) ||
                            (vote != nullptr && vote->urgency == raft::Urgency::LeadershipTransfer);
  if (is_hand_over) expect_new_leader(ctx);
}

void LeadershipTransfer::expect_new_leader(const StepContext& ctx) {
  hold_until_ = ctx.now.monotonic + ctx.options.raft.election_timeout * 2;
}

void LeadershipTransfer::advance(const PendingRequests& pending, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  // A transfer lasts longer while the successor is busy, and Raft takes no entry meanwhile.
  if (ctx.raft.is_leader() && now >= hold_until_ && ctx.raft.status().is_handing_over)
    hold_until_ = now + ctx.options.raft.election_timeout;
  if (!plan_) return;
  using Stage = Parting::Stage;
  const bool leads = ctx.raft.is_leader() && ctx.raft.term() == plan_->term;
  const bool is_late = now >= plan_->until;
  // Forwarded requests precede their sender's acknowledgement and must be admitted first.
  const auto is_forwarded = [](const Arrival& it) { return it.waiter.peer != kNobody; };
  const bool are_all_here = plan_->awaited.empty() && std::ranges::none_of(ctx.arrivals, is_forwarded);
  if (leads && plan_->stage == Stage::AwaitsOthers && (are_all_here || is_late)) {
    PAWL_SOMETIMES("node.hands-over-without-the-word-of-all", !are_all_here);
    plan_->stage = Stage::AwaitsAnswers;
    hold(ctx);
  }
  if (leads && plan_->stage == Stage::AwaitsAnswers && (pending.count() == 0 || is_late)) {
    plan_->stage = Stage::HandsOver;
    hold(ctx);
    if (plan_->successor == kNobody) {
      ctx.raft.transfer_leadership(now);
    } else {
      ctx.raft.transfer_leadership_to(now, plan_->successor);
    }
  }
  if (leads && (plan_->stage != Stage::HandsOver || ctx.raft.status().is_handing_over)) return;
  plan_.reset();
  hold_term_ = {};
}

bool LeadershipTransfer::holds_requests(const raft::Status& status, const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  if (now >= hold_until_ || ctx.lifecycle.is_retiring) return false;
  return status.is_handing_over || status.leader == kNobody || status.term == hold_term_;
}

Instant LeadershipTransfer::wake_at(const PendingRequests& pending, Instant now) const {
  if (!plan_ || plan_->stage == Parting::Stage::HandsOver) return kNever;
  const bool can_go_on =
      plan_->stage == Parting::Stage::AwaitsOthers ? plan_->awaited.empty() : pending.count() == 0;
  return can_go_on ? now + microseconds(1) : plan_->until;
}

void LeadershipTransfer::hold(const StepContext& ctx) {
  hold_term_ = ctx.raft.term();
  hold_until_ = ctx.now.monotonic + ctx.options.raft.election_timeout * 3;
}

}  // namespace pawl::node
