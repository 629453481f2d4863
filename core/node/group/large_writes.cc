#include "core/node/group/large_writes.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/operations.h"
#include "core/node/group/forwarding.h"
#include "core/node/group/pending_requests.h"
#include "core/node/group/write_size.h"
#include "core/raft/quorum.h"

namespace pawl::node {
namespace {

const tunable::Limit kSmallWriteBytesMax({"limit.bytes-of-a-small-write", 1024, 100, 400});
/// A client of this node waits at most this many forwarding timeouts.
constexpr std::int64_t kLargeWriteTimeouts = 2;

/// Others wait for the messages that complete a transaction.
bool may_wait_for_links(const machine::Request& request) {
  if (const auto* prepare = commit::request_as<commit::Prepare>(request)) return prepare->replaces == 0;
  return !std::holds_alternative<machine::CommitOperation>(request.operation);
}

bool has_pipeline_order(const Arrival& arrival) {
  return arrival.connection != kNoPipeline && !std::holds_alternative<machine::CommitOperation>(
                                                  std::get<machine::Request>(arrival.content).operation);
}

/// A forwarded write must be refused before the node that forwarded it gives up, or its outcome would be
/// unknown.
Instant large_write_deadline(const Arrival& arrival, const StepContext& ctx) {
  const Duration timeout = ctx.options.forward_timeout;
  return std::min(arrival.deadline,
                  ctx.now.monotonic + (arrival.waiter.peer == kNobody ? timeout * kLargeWriteTimeouts
                                                                      : Duration{timeout.ns / 2}));
}

}  // namespace

bool is_large_write(std::uint64_t bytes) { return kSmallWriteBytesMax.is_exceeded_by(bytes); }

LinkWindow& LargeWrites::window(const StepContext& ctx) const {
  return leader_ == ctx.options.raft.self ? ctx.windows->proposals : ctx.windows->forwards;
}

bool LargeWrites::is_outdated(const StepContext& ctx) const {
  return count_ > 0 && (leader_ != ctx.raft.leader() || term_ != ctx.raft.term() || ctx.windows == nullptr);
}

/// One slow follower does not hold up a quorum, so it does not count.
void LargeWrites::note_congestion(StepContext& ctx) const {
  if (ctx.peers == nullptr ||
      ctx.now.monotonic > ctx.peers->last_busy_at() + ctx.options.raft.election_timeout)
    return;
  if (!ctx.raft.is_leader())
    return ctx.windows->forwards.note_congestion(ctx.peers->busy_at(ctx.raft.leader()));
  const Instant now = ctx.now.monotonic;
  const Duration timeout = ctx.options.raft.election_timeout;
  const auto is_free = [&](NodeId member) {
    if (member == ctx.options.raft.self) return raft::Ballot::Granted;
    const auto follower = std::ranges::find(ctx.raft.followers(), member, &raft::Progress::node);
    return follower != ctx.raft.followers().end() && now <= follower->heard_at + timeout &&
                   now > ctx.peers->busy_at(member) + timeout
               ? raft::Ballot::Granted
               : raft::Ballot::Missing;
  };
  if (raft::vote_result(ctx.raft.members(), is_free) != raft::VoteResult::Won)
    ctx.windows->proposals.note_congestion(ctx.peers->last_busy_at());
}

void LargeWrites::order(const Backlog& backlog, StepContext& ctx) {
  if (ctx.windows == nullptr || (ctx.raft.is_leader() && ctx.raft.followers().empty() && count_ == 0)) return;
  leader_ = ctx.raft.leader();
  term_ = ctx.raft.term();
  note_congestion(ctx);
  if (next_deadline_ <= ctx.now.monotonic) refuse_overdue(ctx);
  std::size_t kept = 0;
  for (Arrival& arrival : ctx.arrivals) {
    if (take(arrival, backlog, ctx)) continue;
    if (Arrival& place = ctx.arrivals[kept++]; &place != &arrival) place = std::move(arrival);
  }
  ctx.arrivals.erase(ctx.arrivals.begin() + static_cast<std::ptrdiff_t>(kept), ctx.arrivals.end());
  release(ctx);
}

bool LargeWrites::is_behind_waiting(const Arrival& arrival) const {
  const auto queue = queues_.find(arrival.waiter.peer);
  if (queue == queues_.end() || !has_pipeline_order(arrival)) return false;
  const std::map<ConnectionId, std::uint64_t>& pipelines = queue->second.pipelines;
  return arrival.connection == kAnyConnection
             ? !pipelines.empty()
             : pipelines.contains(kAnyConnection) || pipelines.contains(arrival.connection);
}

bool LargeWrites::take(Arrival& arrival, const Backlog& backlog, StepContext& ctx) {
  const auto* request = std::get_if<machine::Request>(&arrival.content);
  if (request == nullptr) return false;
  // A follower refuses what it cannot forward.
  if (!ctx.raft.is_leader() &&
      (arrival.when_not_leader != WhenNotLeader::Forward || arrival.waiter.peer != kNobody))
    return false;
  const std::uint64_t bytes = machine::size_bytes(*request);
  const bool is_large = is_large_write(bytes) && may_wait_for_links(*request) && !is_unlogged(arrival) &&
                        machine::validate(*request, ctx.options.request_limits);
  if (!is_large && (count_ == 0 || !is_behind_waiting(arrival))) return false;
  if (is_large && window(ctx).next() == nullptr && window(ctx).has_room_for(bytes, ctx.now.monotonic)) {
    send(bytes, ctx);
    return false;
  }
  // Small requests must still find room.
  if (backlog.count() >= ctx.options.waiting_count_max / 2 ||
      backlog.kept_bytes() + bytes > ctx.options.waiting_bytes_max / 4 * 3) {
    ++ctx.refused;
    ctx.refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
    return true;
  }
  PAWL_SOMETIMES("node.large-write-waits-for-the-links", is_large);
  PAWL_SOMETIMES("node.small-write-waits-behind-a-large-one-of-its-pipeline", !is_large);
  const auto [place, is_new] = queues_.try_emplace(arrival.waiter.peer);
  if (is_new) window(ctx).join({ctx.group, place->first, bytes});
  if (has_pipeline_order(arrival)) ++place->second.pipelines[arrival.connection];
  const Instant deadline = large_write_deadline(arrival, ctx);
  place->second.writes.push_back({std::move(arrival), bytes, is_large, deadline});
  next_deadline_ = std::min(next_deadline_, deadline);
  ++count_;
  bytes_ += bytes;
  return true;
}

Arrival LargeWrites::remove(Queue& queue, std::list<Write>::iterator write) {
  Arrival arrival = std::move(write->arrival);
  --count_;
  bytes_ -= write->bytes;
  queue.writes.erase(write);
  if (has_pipeline_order(arrival) && --queue.pipelines[arrival.connection] == 0)
    queue.pipelines.erase(arrival.connection);
  return arrival;
}

void LargeWrites::send(std::uint64_t bytes, StepContext& ctx) {
  window(ctx).send_large(bytes, ctx.now.monotonic);
  (ctx.raft.is_leader() ? proposed_bytes_ : forwarded_bytes_) += bytes;
}

/// A queue keeps its turn even if this empties it.
void LargeWrites::refuse_overdue(StepContext& ctx) {
  next_deadline_ = kNever;
  for (auto& [source, queue] : queues_)
    for (auto next = queue.writes.begin(); next != queue.writes.end();) {
      const auto write = next++;
      if (write->deadline > ctx.now.monotonic) {
        next_deadline_ = std::min(next_deadline_, write->deadline);
        continue;
      }
      PAWL_SOMETIMES("node.large-write-waits-too-long");
      ++ctx.refused;
      ctx.refuse(
          remove(queue, write).waiter, ErrorCode::Overloaded,
          "nothing was changed: the links between the nodes are busy with other large writes; retry later");
    }
  if (count_ == 0) std::ignore = clear(ctx);
}

void LargeWrites::release(StepContext& ctx) {
  const Instant now = ctx.now.monotonic;
  LinkWindow& links = window(ctx);
  while (count_ > 0 && links.ready_group(now) == ctx.group) {
    const auto place = queues_.find(links.next()->source);
    std::list<Write>& writes = place->second.writes;
    const std::uint64_t share = links.share(now);
    for (std::uint64_t sent = 0; !writes.empty();) {
      if (const Write& write = writes.front(); write.is_large) {
        if (sent > 0 && (sent + write.bytes > share || !links.has_room_for(write.bytes, now))) break;
        sent += write.bytes;
        send(write.bytes, ctx);
      }
      ctx.arrivals.push_back(remove(place->second, writes.begin()));
    }
    links.end_turn();
    if (writes.empty())
      queues_.erase(place);
    else
      links.join({ctx.group, place->first, writes.front().bytes});
  }
  if (count_ == 0 && !queues_.empty()) std::ignore = clear(ctx);
}

std::vector<Arrival> LargeWrites::clear(StepContext& ctx) {
  if (ctx.windows != nullptr) window(ctx).leave(ctx.group);
  std::vector<Arrival> arrivals;
  for (auto& [source, queue] : std::exchange(queues_, {}))
    for (Write& write : queue.writes) arrivals.push_back(std::move(write.arrival));
  count_ = bytes_ = 0;
  next_deadline_ = kNever;
  return arrivals;
}

void LargeWrites::note_admitted(const Backlog& backlog, StepContext& ctx) {
  if (ctx.windows == nullptr) return;
  const std::uint64_t proposed = backlog.pending.bytes();
  const std::uint64_t forwarded = backlog.forwarded.waiting_bytes();
  ctx.windows->proposals.correct(std::exchange(proposed_bytes_, proposed), proposed);
  ctx.windows->forwards.correct(std::exchange(forwarded_bytes_, forwarded), forwarded);
}

void LargeWrites::note_answered(const Backlog& backlog, StepContext& ctx) {
  if (ctx.windows == nullptr) return;
  const std::uint64_t proposed = backlog.pending.bytes();
  const std::uint64_t forwarded = backlog.forwarded.waiting_bytes();
  if (proposed == proposed_bytes_ && forwarded == forwarded_bytes_) return;
  note_congestion(ctx);
  ctx.windows->proposals.complete(std::exchange(proposed_bytes_, proposed), proposed, ctx.now.monotonic);
  ctx.windows->forwards.complete(std::exchange(forwarded_bytes_, forwarded), forwarded, ctx.now.monotonic);
}

Instant LargeWrites::wake_at(const StepContext& ctx) const {
  if (count_ == 0) return kNever;
  const Instant now = ctx.now.monotonic;
  if (is_outdated(ctx) || window(ctx).ready_group(now) == ctx.group) return now + microseconds(1);
  // The node gives this group a step when its turn comes.
  const Instant stalled_at = window(ctx).stalled_at();
  return std::min(next_deadline_, stalled_at > now ? stalled_at : now + ctx.options.raft.heartbeat_interval);
}

}  // namespace pawl::node
