#include "core/node/group/local_reads.h"

#include <algorithm>
#include <utility>
#include <variant>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/machine/commit/operations.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/key_prefetch.h"
#include "core/machine/store/operations.h"
#include "core/node/group/timekeeper.h"
#include "core/node/group/value_loader.h"
#include "core/node/read_limits.h"

namespace pawl::node {
namespace {

/// A replica has this part of a heartbeat interval to apply up to an index.
constexpr std::int64_t kPatienceDivisor = 25;

/// Only the leader has ephemeral data, and knows how long a lease has left.
bool is_in_every_replica(const machine::Query& query) {
  if (std::holds_alternative<machine::StoreOperation>(query)) return !store::is_ephemeral(query);
  return std::holds_alternative<machine::SequenceGet>(query) ||
         std::holds_alternative<machine::SequenceList>(query);
}

bool can_answer(const Arrival& arrival, const StepContext& ctx) {
  const machine::RequestLimits& limits = ctx.options.request_limits;
  if (const auto* query = std::get_if<machine::Query>(&arrival.content))
    return is_in_every_replica(*query) && machine::validate(*query, limits).has_value();
  const auto& request = std::get<machine::Request>(arrival.content);
  const bool may_read = std::holds_alternative<machine::Transaction>(request.operation) ||
                        commit::request_as<commit::Probe>(request) != nullptr;
  return may_read && is_unlogged(arrival) && !store::is_ephemeral(request) &&
         machine::validate(request, limits_outside_log(arrival.content, limits)).has_value();
}

/// Moves the arrivals for which `take` returns true out of the step's.
void take_arrivals(StepContext& ctx, const auto& take) {
  auto kept = ctx.arrivals.begin();
  for (Arrival& arrival : ctx.arrivals) {
    if (take(arrival)) continue;
    if (&*kept != &arrival) *kept = std::move(arrival);
    ++kept;
  }
  ctx.arrivals.erase(kept, ctx.arrivals.end());
}

void prefetch(std::span<const Arrival> reads, const StepContext& ctx) {
  store::KeyPrefetch keys(ctx.state.machine().keys());
  for (const Arrival& it : reads.first(std::min(store::KeyPrefetch::kKeysMax, reads.size())))
    if (const auto* query = std::get_if<machine::Query>(&it.content))
      if (const auto* get = store::request_as<store::GetKeyRequest>(*query)) keys.add(get->space, get->key);
  keys.run();
}

}  // namespace

bool may_need_recent_history(const Arrival& arrival) {
  const auto* read = std::get_if<machine::StoreOperation>(std::get_if<machine::Query>(&arrival.content));
  return read != nullptr &&
         (store::request_as<store::ReadEventsRequest>(*read) != nullptr ||
          store::request_as<store::GetSpaceRequest>(*read) != nullptr || store::read_timestamp(*read) != 0);
}

bool LocalReads::has_room(const Backlog& backlog, const Arrival& arrival, const StepContext& ctx) {
  return backlog.count() < ctx.options.waiting_count_max &&
         backlog.forwarded_bytes() + bytes_of(arrival.content) <= ctx.options.waiting_bytes_max;
}

void LocalReads::add(Arrival&& arrival, Batch& batch) {
  ++load_.count;
  load_.bytes += bytes_of(arrival.content);
  batch.reads.push_back(std::move(arrival));
}

void LocalReads::take_stale(const Backlog& backlog, StepContext& ctx) {
  const auto is_stale = [](const Arrival& it) { return it.when_not_leader == WhenNotLeader::ReadStale; };
  if (std::ranges::none_of(ctx.arrivals, is_stale)) return;
  const bool has_replica = ctx.raft.members().is_member(ctx.options.raft.self) && !ctx.raft.is_hollow() &&
                           ctx.state.index() > LogIndex{};
  Batch batch{.deadline = ctx.now.monotonic + ctx.options.forward_timeout};
  take_arrivals(ctx, [&](Arrival& it) {
    if (!is_stale(it)) return false;
    if (!has_replica || ctx.lifecycle.is_retiring || !can_answer(it, ctx))
      ctx.refuse(it.waiter, ErrorCode::NotLeader, "this node's replica cannot answer the request");
    else if (!has_room(backlog, it, ctx))
      ctx.refuse(it.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
    else
      add(std::move(it), batch);
    return true;
  });
  if (!batch.reads.empty()) batches_.push_back(std::move(batch));
}

void LocalReads::take(const Backlog& backlog, StepContext& ctx) {
  const NodeId leader = ctx.raft.leader();
  const Term term = ctx.raft.term();
  if (!ctx.has_read_rounds() || leader == kNobody || !ctx.raft.supports(term)) return;
  const bool lags =
      ctx.loader.has_entries() || (known_term_ == term && ctx.raft.status().commit < known_index_);
  PAWL_SOMETIMES("reads.lagging-replica-forwards", lags && !ctx.arrivals.empty());
  if (lags) return;
  const Instant now = ctx.now.monotonic;
  Batch batch{.leader = leader, .term = term, .deadline = now + ctx.options.raft.election_timeout};
  IndexRequest request{.group = ctx.group, .term = term, .life = ctx.options.life};
  take_arrivals(ctx, [&](Arrival& it) {
    const bool is_first_attempt = it.since == kNever && it.waiter.peer == kNobody;
    if (it.when_not_leader != WhenNotLeader::Forward || !is_first_attempt || !can_answer(it, ctx) ||
        !has_room(backlog, it, ctx))
      return false;
    const auto* query = std::get_if<machine::Query>(&it.content);
    request.awaits_changes = request.awaits_changes || (query != nullptr && machine::may_wait(*query));
    request.reads_history = request.reads_history || may_need_recent_history(it);
    it.since = now;
    if (batch.reads.empty()) batch.reads.reserve(ctx.arrivals.size());
    add(std::move(it), batch);
    return true;
  });
  if (batch.reads.empty()) return;
  request.id = batch.id = ++last_id_;
  (*ctx.read_mail)[leader].index_requests.push_back(request);
  batches_.push_back(std::move(batch));
}

void LocalReads::on_response(const IndexResponse& response, NodeId from, const StepContext& ctx) {
  const bool is_possible = response.id <= last_id_ && response.index.value <= kNumberMax &&
                           response.time >= ClusterTime{} && response.time <= kLastClusterTime;
  if (response.life != ctx.options.life || !is_possible) return;
  const Instant now = ctx.now.monotonic;
  for (Batch& batch : batches_) {
    // The index for a later request also covers the reads that arrived before an earlier one.
    if (batch.id > response.id || batch.leader != from || batch.term != response.term ||
        batch.index > LogIndex{})
      continue;
    PAWL_SOMETIMES("reads.index-is-refused", response.index == LogIndex{});
    PAWL_SOMETIMES("reads.later-index-serves-earlier-reads", batch.id < response.id);
    batch.index = response.index;
    batch.time = response.time;
    batch.answered_at = now;
    batch.deadline = response.index == LogIndex{}
                         ? now
                         : now + nanoseconds(ctx.options.raft.heartbeat_interval.ns / kPatienceDivisor);
    if (response.term < known_term_) continue;
    known_index_ = std::max(response.index, response.term == known_term_ ? known_index_ : LogIndex{});
    known_term_ = response.term;
    known_leader_ = from;
  }
}

void LocalReads::learn_commit(StepContext& ctx) const {
  if (known_index_ > ctx.state.index()) ctx.raft.learn_commit(known_leader_, known_term_, known_index_);
}

void LocalReads::serve(QueryResponder& queries, StepContext& ctx) {
  bool has_work_to_spare = true;
  std::erase_if(batches_, [&](Batch& batch) {
    if (batch.is_ready(ctx)) {
      has_work_to_spare = has_work_to_spare && answer(batch, queries, ctx);
      return batch.next == batch.reads.size();
    }
    const bool has_lost_leader = !batch.is_stale() && batch.index == LogIndex{} &&
                                 (ctx.raft.leader() != batch.leader || ctx.raft.term() != batch.term);
    if (ctx.now.monotonic < batch.deadline && !has_lost_leader) return false;
    PAWL_SOMETIMES("reads.leader-changes-before-the-index-comes", has_lost_leader);
    PAWL_SOMETIMES("reads.replica-does-not-reach-the-index", batch.index > LogIndex{});
    for (Arrival& read : std::span(batch.reads).subspan(batch.next)) give_up(read, ctx);
    return true;
  });
}

bool LocalReads::answer(Batch& batch, QueryResponder& queries, StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  const ClusterTime time = batch.is_stale() ? ctx.time.read(now) : time_for(batch, ctx);
  for (; batch.next < batch.reads.size(); ++batch.next) {
    if (batch.next % store::KeyPrefetch::kKeysMax == 0)
      prefetch(std::span(batch.reads).subspan(batch.next), ctx);
    Arrival& read = batch.reads[batch.next];
    const QueryResponder::Local result = queries.answer_locally(read, time, ctx);
    if (result == QueryResponder::Local::NeedsAnotherStep) return false;
    if (result == QueryResponder::Local::NeedsLeader) {
      give_up(read, ctx);
      continue;
    }
    PAWL_SOMETIMES("reads.follower-answers-from-its-replica");
    PAWL_SOMETIMES("reads.follower-answers-a-transaction",
                   std::holds_alternative<machine::Request>(read.content));
    --load_.count;
    load_.bytes -= bytes_of(read.content);
  }
  return true;
}

/// An index that took longer to arrive must not bring back a key that an earlier read saw expire.
ClusterTime LocalReads::time_for(const Batch& batch, const StepContext& ctx) {
  const ClusterTime time = std::max(batch.time + (ctx.now.monotonic - batch.answered_at), ctx.state.time());
  if (std::exchange(latest_read_term_, batch.term) != batch.term) latest_read_time_ = time;
  return latest_read_time_ = std::max(latest_read_time_, time);
}

void LocalReads::give_up(Arrival& read, StepContext& ctx) {
  --load_.count;
  load_.bytes -= bytes_of(read.content);
  if (read.when_not_leader == WhenNotLeader::ReadStale)
    return ctx.refuse(read.waiter, ErrorCode::NotLeader, "this node's replica is not readable now");
  ctx.logged_reads.push_back(std::move(read));
}

Instant LocalReads::wake_at(const StepContext& ctx) const {
  Instant at = kNever;
  for (const Batch& batch : batches_)
    at = std::min(at, batch.is_ready(ctx) ? ctx.now.monotonic + microseconds(1) : batch.deadline);
  return at;
}

}  // namespace pawl::node
