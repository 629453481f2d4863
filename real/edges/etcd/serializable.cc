#include "real/edges/etcd/serializable.h"

#include <thread>
#include <utility>

#include "core/machine/slot.h"
#include "core/machine/store/cold_value.h"
#include "real/edges/etcd/kv.h"
#include "real/host/host.h"

namespace pawl::real::etcd {
namespace {

/// How long a serializable read waits for a leader that may be gone.
constexpr Duration kLinearizableAttemptTimeout = seconds(1);

machine::Outcome needs_leader() { return std::unexpected(Error{ErrorCode::NotLeader, ""}); }

/// On the node's thread.
machine::Outcome query_applied_state(const Host& host, const NodeStatus& status,
                                     const machine::Query& query) {
  if (auto valid = machine::validate(query); !valid) return std::unexpected(valid.error());
  const GroupId group = group_of_slot(machine::slot_of_root(kSpace), host.group_count());
  if (status.groups.at(group.value).is_elsewhere || host.group(group).is_applying() ||
      !status.lineage.waiting.empty())
    return needs_leader();
  machine::Outcome outcome = host.group(group).machine().query(query);
  return store::has_cold_value(outcome) ? needs_leader() : std::move(outcome);
}

bool lacks_leader(const Status& status) { return status == kNoLeader || status == kTimedOut; }

}  // namespace

Task<machine::Outcome> read_replica(Backend& backend, machine::Query query) {
  Completion<machine::Outcome> completion(backend.loop);
  backend.host->status([&host = *backend.host, &query, caller = std::this_thread::get_id(),
                        done = completion.callback()](const NodeStatus& status) {
    // A stopped node calls back on the caller's thread.
    done(std::this_thread::get_id() == caller ? needs_leader() : query_applied_state(host, status, query));
  });
  co_return co_await completion.get();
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
