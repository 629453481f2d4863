#include "core/node/group/read_indexes.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/node/group/timekeeper.h"

namespace pawl::node {
namespace {

void send_index(NodeId to, const IndexRequest& request, LogIndex index, ClusterTime time, ReadMail& mail) {
  mail[to].index_responses.push_back({request.group, request.term, request.life, request.id, index, time});
}

bool leads(const raft::Raft& raft, Term term) { return raft.is_leader() && raft.term() == term; }

}  // namespace

void answer_term_check(const raft::Raft& raft, NodeId from, const TermCheck& check, ReadMail& mail) {
  PAWL_SOMETIMES("reads.voter-has-left-the-term", raft.term() > check.ticket.term);
  if (raft.supports(check.ticket.term)) mail[from].term_responses.push_back(check);
}

bool answer_index_request(const raft::Raft& raft, NodeId from, const IndexRequest& request, ClusterTime time,
                          ReadMail& mail) {
  const std::optional<LogIndex> index = raft.read_index_with(from, request.term);
  if (!index && leads(raft, request.term)) return false;
  PAWL_SOMETIMES("reads.follower-and-leader-are-a-quorum", index.has_value());
  send_index(from, request, index.value_or(LogIndex{}), time, mail);
  return true;
}

void ReadIndexes::begin(NodeId from, const IndexRequest& request, StepContext& ctx) {
  PAWL_SOMETIMES("reads.index-needs-a-barrier");
  if (waiting_.size() >= ctx.options.waiting_count_max)
    return send_index(from, request, {}, {}, *ctx.read_mail);
  waiting_.push_back({ctx.begin_read(), from, request});
}

void ReadIndexes::ask_voters(StepContext& ctx) {
  if (!ctx.read_ticket || !ctx.shares_confirmations()) return;
  for (const raft::Progress& follower : ctx.raft.followers())
    if (ctx.raft.members().is_voter(follower.node()))
      (*ctx.read_mail)[follower.node()].term_requests.push_back({ctx.group, *ctx.read_ticket});
}

void ReadIndexes::respond(std::span<const raft::ReadReady> ready, StepContext& ctx) {
  for (; !waiting_.empty(); waiting_.pop_front()) {
    const Waiting& it = waiting_.front();
    const auto found = std::ranges::find(ready, it.ticket, &raft::ReadReady::ticket);
    if (found == ready.end() && leads(ctx.raft, it.ticket.term)) return;
    send_index(it.from, it.request, found == ready.end() ? LogIndex{} : found->index,
               ctx.time.read(ctx.now.monotonic), *ctx.read_mail);
  }
}

}  // namespace pawl::node
