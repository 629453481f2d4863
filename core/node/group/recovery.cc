#include "core/node/group/recovery.h"

#include <vector>

#include "core/base/limits.h"
#include "core/base/marks.h"

namespace pawl::node {

void Recovery::on_peer_seen(NodeId peer, const StepContext& ctx) {
  if (ctx.raft.is_silent()) inquiry_.notice(peer);
}

void Recovery::on_message(const HowFar& message, NodeId from, StepContext& ctx) {
  if (!message.reached) {
    ctx.raft.forget(ctx.now.monotonic, from);
    ctx.mail_to(from).emplace_back(Inquiry::answer_to(message, ctx.raft));
    return;
  }
  // A restored data directory may be any number of terms behind.
  const bool is_possible = message.reached->term.value <= kNumberMax &&
                           message.reached->last.term <= message.reached->term &&
                           message.reached->last.index.value <= kNumberMax;
  if (is_possible) return inquiry_.hear(from, message);
  ctx.effects.events.emplace_back(
      raft::Disbelieved{.node = from, .what = "impossible term or log position in a recovery response"});
}

void Recovery::advance(Choices& choices, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  std::vector<NodeId> awaited = inquiry_.awaited(ctx.raft);
  if (awaited.empty() && inquiry_.begin_second_round()) {
    retry_at_ = now;
    awaited = inquiry_.awaited(ctx.raft);
  }
  if (awaited != awaited_) ctx.effects.events.emplace_back(FolderInQuestion{awaited});
  awaited_ = awaited;
  if (awaited.empty()) {
    PAWL_SOMETIMES("node.takes-part-again-with-an-old-folder");
    return ctx.raft.take_part(now, inquiry_.term(), inquiry_.last(), choices);
  }
  if (now < retry_at_) return;
  retry_at_ = now + ctx.options.raft.election_timeout;
  for (const NodeId member : inquiry_.to_ask(awaited)) ctx.mail_to(member).emplace_back(inquiry_.question());
  for (const NodeId member : inquiry_.to_ask_again()) ctx.mail_to(member).emplace_back(inquiry_.question());
}

}  // namespace pawl::node
