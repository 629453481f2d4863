#include "core/node/group/step_context.h"

#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/cold_value.h"
#include "core/node/group/value_loader.h"

namespace pawl::node {

raft::ReadTicket StepContext::begin_read() {
  read_ticket = raft.begin_read(
      now.monotonic, shares_confirmations() ? raft::Confirmation::ByCaller : raft::Confirmation::ByAppend);
  PAWL_CHECK(read_ticket.has_value());
  return read_ticket.value_or(raft::ReadTicket{});
}

void StepContext::respond(const Waiter& waiter, machine::Outcome&& outcome) {
  if (lifecycle.has_diverged) {
    outcome = std::unexpected(Error{ErrorCode::LeadershipLost,
                                    "this node's state has diverged from the other replicas, so it is "
                                    "stopping; the request may have taken effect"});
  }
  if (const auto* ticket = outcome ? commit::reply_as<commit::Queued>(*outcome) : nullptr)
    return queued.add(ticket->ticket, waiter, now.monotonic + options.forward_timeout);
  if (options.evicts() && store::has_cold_value(outcome)) return loader.park(waiter, std::move(outcome));
  if (waiter.peer != kNobody) {
    PAWL_SOMETIMES("node.answers-a-node-that-forwarded");
    PAWL_SOMETIMES("node.refuses-a-node-that-forwarded", !outcome);
    mail_to(waiter.peer)
        .emplace_back(std::in_place_type<ForwardedOutcome>, waiter.forwarded_id, waiter.forwarded_life,
                      std::move(outcome), LogIndex{}, waiter.stamp.number);
    return;
  }
  const bool wants_hint = !outcome && outcome.error().code == ErrorCode::NotLeader;
  const NodeId leader = wants_hint ? raft.leader() : kNobody;
  effects.reply.emplace_back(waiter.client, std::move(outcome), leader, waiter.stamp);
}

void StepContext::refuse(const Waiter& waiter, ErrorCode code, std::string detail) {
  respond(waiter, std::unexpected(Error{code, std::move(detail)}));
}

}  // namespace pawl::node
