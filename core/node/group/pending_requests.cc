#include "core/node/group/pending_requests.h"

#include <cstddef>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/key_prefetch.h"
#include "core/machine/store/operations.h"

namespace pawl::node {
namespace {

void prefetch(std::span<const WaitingQuery> queries, const StepContext& ctx) {
  store::KeyPrefetch keys(ctx.state.machine().keys());
  for (const WaitingQuery& it : queries.first(std::min(store::KeyPrefetch::kKeysMax, queries.size())))
    if (const auto* get = store::request_as<store::GetKeyRequest>(it.query)) keys.add(get->space, get->key);
  keys.run();
}

}  // namespace

void PendingRequests::on_applied(const raft::Entry& entry, std::vector<machine::Outcome>& outcomes,
                                 StepContext& ctx) {
  PAWL_SOMETIMES("node.applies-what-another-node-proposed", !waiting_.has_entries());
  for (WaitingEntry& waiting : waiting_.take_entries_to(entry.index)) {
    if (waiting.index == entry.index && waiting.term == entry.term) {
      PAWL_CHECK(waiting.waiters.size() == outcomes.size());
      // The requests of an entry usually have the same source.
      const NodeId peer = waiting.waiters.front().peer;
      // A queued request gets no response yet, and would leave the envelope empty.
      if (peer == kNobody)
        ctx.effects.reply.reserve(outcomes.size());
      else if (!outcomes.front() || commit::reply_as<commit::Queued>(*outcomes.front()) == nullptr)
        ctx.mail_to(peer).reserve(outcomes.size());
      for (std::size_t i = 0; i < outcomes.size(); ++i)
        ctx.respond(waiting.waiters[i], std::move(outcomes[i]));
    } else {
      for (const Waiter& waiter : waiting.waiters) {
        ctx.refuse(waiter, ErrorCode::LeadershipLost,
                   "the leader changed; the request may have taken effect");
      }
    }
  }
}

void PendingRequests::on_reads_ready(const std::vector<raft::ReadReady>& ready, QueryResponder& queries,
                                     const Leases& leases, StepContext& ctx) {
  for (const raft::ReadReady& read : ready) {
    PAWL_CHECK(ctx.state.index() >= read.index);
    for (WaitingReads& reads : waiting_.take_reads_to(read.ticket)) {
      for (std::size_t at = 0; at < reads.queries.size(); ++at) {
        if (at % store::KeyPrefetch::kKeysMax == 0) prefetch(std::span(reads.queries).subspan(at), ctx);
        queries.answer(std::move(reads.queries[at]), leases, ctx);
      }
      ephemeral_.confirm(reads.ephemeral_calls);
    }
  }
}

void PendingRequests::fail_if_leadership_lost(StepContext& ctx) {
  if (!waiting_.has_entries() && !waiting_.has_reads() && ephemeral_.count() == 0) return;
  if (ctx.raft.is_leader() && ctx.raft.term() == term_) return;
  PAWL_SOMETIMES("node.loses-the-lead-while-requests-wait", waiting_.has_entries());
  PAWL_SOMETIMES("node.loses-the-lead-while-queries-wait", waiting_.has_reads());
  for (const WaitingEntry& entry : waiting_.take_all_entries()) {
    for (const Waiter& waiter : entry.waiters) {
      ctx.refuse(waiter, ErrorCode::LeadershipLost, "the leader changed; the request may have taken effect");
    }
  }
  for (const WaitingReads& reads : waiting_.take_all_reads()) {
    for (const WaitingQuery& query : reads.queries) {
      ctx.refuse(query.waiter, ErrorCode::NotLeader, "the leader changed; try again");
    }
  }
  while (ephemeral_.count() > 0)
    ctx.refuse(ephemeral_.take().waiter, ErrorCode::NotLeader, "the leader changed; try again");
}

}  // namespace pawl::node
