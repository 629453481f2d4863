#include "core/node/group/admission.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/ranges/routing.h"
#include "core/node/group/proposer.h"

namespace pawl::node {

namespace {

/// Every step scans the held requests, so their number is limited.
const tunable::Limit kHeldMax({"limit.requests-held-for-an-election", 10'000, 1, 4});

}  // namespace

void Admission::receive(FromClient& input, StepContext& ctx) {
  const Waiter waiter{.client = input.client};
  const auto* request = std::get_if<machine::Request>(&input.content);
  if (const auto* operation =
          request != nullptr ? std::get_if<machine::StoreOperation>(&request->operation)
                             : std::get_if<machine::StoreOperation>(&std::get<machine::Query>(input.content)))
    if (const auto valid = ranges::validate_groups(*operation, ctx.options.groups); !valid)
      return ctx.respond(waiter, std::unexpected(valid.error()));
  ctx.arrivals.emplace_back(waiter, std::move(input.content), input.when_not_leader, Term{}, kNever,
                            input.deadline, input.connection);
}

void Admission::admit(const Dependencies& deps, StepContext& ctx) {
  if (ctx.arrivals.empty() && held_.empty() && turns_.is_idle() && large_writes_.count() == 0) return;
  deps.local_reads.take_stale(deps.backlog, ctx);
  const raft::Status status = ctx.raft.status();
  const bool is_serving =
      status.leader != kNobody && !ctx.lifecycle.is_retiring && !must_hold(status, deps, ctx);
  const bool gives_turns = is_serving && status.role == raft::Role::Leader;
  // Retries and delayed writes have passed these, so they stay in front.
  if (large_writes_.count() > 0 && (!is_serving || large_writes_.is_outdated(ctx)))
    std::ranges::move(large_writes_.clear(ctx), std::back_inserter(held_));
  if ((std::exchange(turns_term_, status.term) != status.term || !gives_turns) && !turns_.is_idle())
    requeue(turns_.clear(ctx));
  take_held(ctx);
  if (is_serving) large_writes_.order(deps.backlog, ctx);
  if (gives_turns) turns_.order(has_room_to_delay(deps, ctx), ctx);
  const Instant now = ctx.now.monotonic;
  std::erase_if(ctx.arrivals, [&](const Arrival& it) {
    if (now < it.deadline) return false;
    ctx.refuse(it.waiter, ErrorCode::TimedOut, "the deadline passed while the request was queued");
    return true;
  });
  if (must_hold(status, deps, ctx)) hold(status, deps, ctx);
  if (ctx.lifecycle.is_retiring) {
    PAWL_SOMETIMES("node.refuses-because-it-leaves");
    for (const Arrival& arrival : ctx.arrivals) {
      ctx.refuse(arrival.waiter, ErrorCode::ShuttingDown, "this node is shutting down; try another node");
    }
  } else if (status.role == raft::Role::Leader) {
    Proposer(deps.pending, deps.leases, deps.disk, deps.backlog).admit(ctx);
    turns_.start_turns(ctx);
  } else {
    deps.local_reads.take(deps.backlog, ctx);
    for (Arrival& arrival : ctx.arrivals) deps.forwarder.forward(arrival, status, deps.backlog, ctx);
  }
  large_writes_.note_admitted(deps.backlog, ctx);
}

void Admission::requeue(std::vector<Arrival> retries) {
  held_.insert(held_.begin(), std::make_move_iterator(retries.begin()),
               std::make_move_iterator(retries.end()));
}

bool Admission::has_room_to_delay(const Dependencies& deps, const StepContext& ctx) {
  return deps.backlog.count() + ctx.arrivals.size() <= ctx.options.waiting_count_max / 2 &&
         deps.backlog.kept_bytes() <= ctx.options.waiting_bytes_max / 4;
}

Instant Admission::wake_at(const Dependencies& deps, const StepContext& ctx) const {
  // The leadership or the room for delayed writes was lost late in this step, so the turns have not ended.
  if (!turns_.is_idle() &&
      (!ctx.raft.is_leader() || must_hold(ctx.raft.status(), deps, ctx) || !has_room_to_delay(deps, ctx)))
    return ctx.now.monotonic + microseconds(1);
  if (large_writes_.count() > 0 && must_hold(ctx.raft.status(), deps, ctx))
    return ctx.now.monotonic + microseconds(1);
  return std::min({wake_for_held(deps, ctx), turns_.wake_at(ctx), large_writes_.wake_at(ctx)});
}

Instant Admission::wake_for_held(const Dependencies& deps, const StepContext& ctx) const {
  const Instant now = ctx.now.monotonic;
  const Instant at_once = now + microseconds(1);
  if (deps.forwarder.outgoing().has_any_before(ctx.state.term())) return at_once;
  if (held_.empty()) return kNever;
  if (!must_hold(ctx.raft.status(), deps, ctx)) return at_once;
  const auto is_stale = [&](const Arrival& it) {
    return it.waiter.peer != kNobody && it.term != ctx.raft.term();
  };
  if (std::ranges::any_of(held_, is_stale)) return at_once;
  // Requests that cannot be refused have taken the room of a held one, which the next step refuses.
  if (deps.backlog.count() > ctx.options.waiting_count_max ||
      deps.backlog.kept_bytes() > ctx.options.waiting_bytes_max)
    return at_once;
  Instant at = deps.forwarder.outgoing().next_deadline();
  for (const Instant until : {deps.transfer.hold_until(), deps.leader.wait_until()})
    if (until > now) at = std::min(at, until);
  return at;
}

bool Admission::must_hold(const raft::Status& status, const Dependencies& deps, const StepContext& ctx) {
  return deps.transfer.holds_requests(status, ctx) || deps.leader.awaits_election(status, ctx) ||
         deps.forwarder.may_retry(status, ctx);
}

void Admission::take_held(StepContext& ctx) {
  if (held_.empty()) return;
  // The follower treats a request from an earlier term as lost and sends it again.
  std::erase_if(held_, [&](const Arrival& it) {
    if (it.waiter.peer == kNobody || it.term == ctx.raft.term()) return false;
    PAWL_SOMETIMES("node.forwarded-request-was-held-beyond-its-term");
    ctx.refuse(it.waiter, ErrorCode::NotLeader, "the leader changed; try again");
    return true;
  });
  std::ranges::move(ctx.arrivals, std::back_inserter(held_));
  ctx.arrivals = std::exchange(held_, {});
  held_bytes_ = 0;
}

void Admission::hold(const raft::Status& status, const Dependencies& deps, StepContext& ctx) {
  std::vector<Arrival> arrivals = std::exchange(ctx.arrivals, {});
  const bool holds_all = deps.transfer.holds_requests(status, ctx);
  for (Arrival& arrival : arrivals) {
    const auto* request = std::get_if<machine::Request>(&arrival.content);
    const bool is_answered =
        request == nullptr && status.role == raft::Role::Leader && !deps.transfer.is_planned();
    const bool has_place = holds_all || !kHeldMax.is_reached_by(held_.size());
    // A request that does not fit in the queue must not overtake a retry either.
    const bool waits = holds_all || (arrival.when_not_leader != WhenNotLeader::Refuse &&
                                     (has_place || deps.forwarder.may_retry(status, ctx)));
    if (is_answered || !waits) {
      ctx.arrivals.push_back(std::move(arrival));
      continue;
    }
    const std::uint64_t bytes = bytes_of(arrival.content);
    if (!has_place || deps.backlog.count() >= ctx.options.waiting_count_max ||
        deps.backlog.kept_bytes() + bytes > ctx.options.waiting_bytes_max) {
      ++ctx.refused;
      ctx.refuse(arrival.waiter, ErrorCode::Overloaded, "too many pending requests; retry later");
      continue;
    }
    PAWL_SOMETIMES("node.holds-a-request-until-another-leads");
    PAWL_SOMETIMES("node.holds-a-request-behind-one-that-may-go-again",
                   deps.forwarder.may_retry(status, ctx));
    held_bytes_ += bytes;
    held_.push_back(std::move(arrival));
  }
}

}  // namespace pawl::node
