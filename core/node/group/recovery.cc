#include "core/node/group/recovery.h"

#include <utility>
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
    HowFar answer = Inquiry::answer_to(message, ctx.raft);
    // A copy that has been confirmed is a witness only once it has the entries that it had lacked.
    answer.reached->is_copy = is_copy_ && !ctx.raft.holds_its_promises();
    ctx.mail_to(from).emplace_back(std::move(answer));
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
  std::vector<NodeId> copies;
  if (awaited.empty() && is_copy_) copies = inquiry_.majority_of_copies(ctx.raft);
  PAWL_SOMETIMES("node.majority-of-copies-waits-for-the-operator", !copies.empty());
  if (awaited != awaited_ || copies != copies_)
    ctx.effects.events.emplace_back(FolderInQuestion{awaited, copies});
  awaited_ = awaited;
  copies_ = copies;
  if (awaited.empty() && copies.empty()) {
    PAWL_SOMETIMES("node.takes-part-again-with-an-old-folder");
    return ctx.raft.take_part(now, inquiry_.term(), inquiry_.last(), choices);
  }
  if (now < retry_at_) return;
  retry_at_ = now + ctx.options.raft.election_timeout;
  for (const NodeId member : inquiry_.to_ask(awaited)) ctx.mail_to(member).emplace_back(inquiry_.question());
  // Another copy may catch up, or be confirmed by the operator.
  for (const NodeId member : copies)
    if (member != ctx.options.raft.self) ctx.mail_to(member).emplace_back(inquiry_.question());
  for (const NodeId member : inquiry_.to_ask_again()) ctx.mail_to(member).emplace_back(inquiry_.question());
}

}  // namespace pawl::node
