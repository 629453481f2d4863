#include "core/node/group/quiescence.h"

#include <algorithm>
#include <variant>

#include "core/base/marks.h"

namespace pawl::node {

void Quiescence::credit_heartbeats(const Liveness& liveness, StepContext& ctx) const {
  if (!is_quiescent_) return;
  const Instant now = ctx.now.monotonic;
  if (!ctx.raft.is_leader())
    return ctx.raft.heard_otherwise(now, ctx.raft.leader(), liveness.heard_at(ctx.raft.leader()));
  for (const raft::Progress& follower : ctx.raft.followers())
    ctx.raft.heard_otherwise(now, follower.node(), liveness.heard_at(follower.node()));
}

void Quiescence::on_rest(const Rest& rest, NodeId from, const StepContext& ctx) {
  if (ctx.raft.is_leader() && ctx.raft.term() == rest.term) return wake_up();
  const bool is_followed = ctx.raft.leader() == from && ctx.raft.term() == rest.term && !ctx.raft.is_leader();
  PAWL_SOMETIMES("node.word-to-rest-is-of-another-leadership", !is_followed);
  const bool has_all = ctx.raft.status().commit == rest.last && ctx.raft.last_index() == rest.last;
  if (!is_followed || (!has_all && !ctx.raft.is_hollow())) return;
  is_quiescent_ = true;
  leader_process_ = rest.life;
}

void Quiescence::observe(const raft::Message& message, NodeId from, StepContext& ctx) {
  const bool is_ack =
      std::holds_alternative<raft::AppendReply>(message) || std::holds_alternative<raft::StandingBy>(message);
  if (is_ack && ctx.raft.is_leader()) return;
  PAWL_SOMETIMES("node.group-is-woken-by-a-candidate",
                 is_quiescent_ && std::holds_alternative<raft::VoteRequest>(message));
  // Otherwise this follower would miss heartbeats and campaign against a live leader.
  if (is_quiescent_ && !ctx.raft.is_leader() && ctx.raft.leader() != kNobody && from != ctx.raft.leader()) {
    PAWL_SOMETIMES("node.follower-tells-its-leader-that-it-is-awake");
    ctx.mail_to(ctx.raft.leader())
        .emplace_back(Rest{.term = ctx.raft.term(), .last = ctx.raft.last_index(), .life = leader_process_});
  }
  if (!ctx.raft.is_silent() && from == ctx.raft.leader())
    probe_at_ = ctx.now.monotonic + ctx.options.raft.election_timeout;
  wake_up();
}

void Quiescence::wake_up() {
  is_quiescent_ = false;
  announcement_.reset();
}

void Quiescence::update(const Liveness& liveness, const LeaderTracker& tracker, bool has_work,
                        StepContext& ctx) {
  if (!ctx.raft.is_leader()) {
    const bool is_led = liveness.is_alive(ctx.raft.leader(), leader_process_);
    PAWL_SOMETIMES("node.group-is-woken-its-leader-is-missed", is_quiescent_ && !is_led);
    if (announcement_ || !is_led) wake_up();
    if (!is_quiescent_) probe_leader(tracker, ctx);
    return;
  }
  if (has_work || !is_idle(liveness, ctx)) {
    PAWL_SOMETIMES("node.group-is-woken-by-work", is_quiescent_);
    return wake_up();
  }
  if (!announcement_) announcement_ = ctx.raft.call_roll();
  const auto has_heard = [&](NodeId node, ReadSeq acked) {
    return acked >= *announcement_ || !liveness.is_alive(node);
  };
  is_quiescent_ = std::ranges::all_of(ctx.raft.followers(),
                                      [&](const auto& it) { return has_heard(it.node(), it.read_acked); }) &&
                  std::ranges::all_of(ctx.raft.bystanders(),
                                      [&](const auto& it) { return has_heard(it.node, it.read_acked); });
  PAWL_SOMETIMES("node.group-rests", is_quiescent_);
}

void Quiescence::probe_leader(const LeaderTracker& tracker, StepContext& ctx) {
  const auto [leader, term] = tracker.last_known();
  if (ctx.raft.is_silent() || ctx.raft.status().election_at != kNever || leader == kNobody ||
      leader == ctx.options.raft.self)
    return;
  if (ctx.now.monotonic >= probe_at_) {
    PAWL_SOMETIMES("node.who-has-no-vote-calls-its-leader");
    probe_at_ = ctx.now.monotonic + ctx.options.raft.election_timeout;
    mail_to(leader, ctx.effects.send)
        .emplace_back(Rest{.term = term, .last = ctx.raft.last_index(), .life = leader_process_});
  }
  ctx.effects.wake_at = std::min(ctx.effects.wake_at, probe_at_);
}

bool Quiescence::is_idle(const Liveness& liveness, const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  if (now < busy_until_ || ctx.lifecycle.is_retiring || ctx.state.machine().has_timers()) return false;
  const raft::Status status = ctx.raft.status();
  if (ctx.state.index() != status.last || status.durable != status.last || status.is_handing_over)
    return false;
  if (ctx.raft.members().is_joint() || !liveness.has_quorum(ctx.raft.members(), ctx.options.raft.self))
    return false;
  return std::ranges::all_of(ctx.raft.followers(), [&](const raft::Progress& follower) {
    // Log entries retained for a follower that died during a snapshot must be released first.
    return follower.match() == status.last || (!liveness.is_alive(follower.node()) && !follower.spared_until);
  });
}

}  // namespace pawl::node
