#include "real/edges/etcd/serializable.h"

#include <utility>

#include "real/edges/etcd/kv.h"

namespace pawl::real::etcd {
namespace {

/// How long a serializable read waits for a leader that may be gone.
constexpr Duration kLinearizableAttemptTimeout = seconds(1);

bool lacks_leader(const Status& status) { return status == kNoLeader || status == kTimedOut; }

}  // namespace

/// An election is waited out, so that a watch from "now" then misses nothing and repeats nothing.
Task<Status> read_space_for_watch(Context& context, store::SpaceReply& space, bool& is_stale) {
  is_stale = false;
  if (context.call->metadata().requires_leader) co_return co_await context.read_space(space);
  Context attempt(context.backend, context.call);
  attempt.timeout = kLinearizableAttemptTimeout;
  const Instant deadline = context.backend.loop.monotonic() + context.timeout;
  Status status;
  do {
    is_stale = attempt.reads_replica = context.backend.is_leaderless && !attempt.reads_replica;
    status = co_await attempt.read_space(space);
  } while (lacks_leader(status) && !context.is_canceled() && !context.backend.is_retired &&
           context.backend.loop.monotonic() < deadline);
  co_return status;
}

Task<Status> serve_range(Context& context, const pb::RangeRequest& request, pb::RangeResponse& response) {
  if (request.serializable()) {
    Status status = kNoLeader;
    const Duration timeout = std::exchange(context.timeout, kLinearizableAttemptTimeout);
    if (!context.backend.is_leaderless) status = co_await get_range(context, request, response);
    context.timeout = timeout;
    if (!lacks_leader(status)) co_return status;
    response.Clear();
    context.reads_replica = true;
    status = co_await get_range(context, request, response);
    context.reads_replica = false;
    if (!lacks_leader(status)) co_return status;
    response.Clear();
  }
  co_return co_await get_range(context, request, response);
}

}  // namespace pawl::real::etcd
