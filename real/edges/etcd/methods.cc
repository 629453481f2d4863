#include "real/edges/etcd/methods.h"

#include <algorithm>
#include <array>

#include "real/edges/etcd/cluster.h"
#include "real/edges/etcd/concurrency.h"
#include "real/edges/etcd/health.h"
#include "real/edges/etcd/kv.h"
#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/serializable.h"
#include "real/edges/etcd/snapshot/snapshot.h"
#include "real/edges/etcd/txn.h"
#include "real/edges/etcd/watch_stream.h"

namespace pawl::real::etcd {
namespace {

/// Fails with an error that etcd's client retries.
Task<Status> await_memory(Context& context) {
  constexpr KnownStatus kBuffersFull{Code::Unavailable, "pawl: this node's response buffers are full"};
  Signal& changed = context.call->changed();
  context.memory.wait_for_turn(context.backend.loop.monotonic(), [&changed] { changed.notify(); });
  while (context.memory.is_waiting() && !context.is_canceled()) co_await changed.wait();
  if (!context.memory.has_turn()) co_return kBuffersFull;
  co_return co_await identify(context);
}

template <class Request, class Response>
Task<Status> serve_unary(Context& context, Task<Status> (*handler)(Context&, const Request&, Response&)) {
  Request request;
  const bool has_request = co_await context.call->read(request);
  if (!has_request) co_return kNoRequest;
  Response response;
  Status status = co_await handler(context, request, response);
  // A request that was refused for the size of its response has changed nothing.
  if (!context.memory.fits() && status == kTooManyRequests) {
    Response().Swap(&response);
    status = co_await await_memory(context);
    if (status.ok()) status = co_await handler(context, request, response);
  }
  if (!status.ok()) co_return status;
  // Large reads were delayed long before this, but the size of a write's response is known only afterwards.
  if (const Budget& budget = context.backend.budget;
      budget.used - context.memory.bytes() >= 2 * budget.limit) {
    context.memory.set(response.ByteSizeLong());
    if (!context.memory.fits()) co_return kTimedOut;
  }
  context.send(response);
  co_return status;
}

template <auto Handler>
Task<Status> unary(Context& context) {
  return serve_unary(context, Handler);
}

constexpr auto kMethods = std::to_array<Method>({
    {"/etcdserverpb.KV/Range", "kv/range", unary<serve_range>},
    {"/etcdserverpb.KV/Put", "kv/put", unary<put_key>},
    {"/etcdserverpb.KV/Txn", "kv/txn", unary<txn>},
    {"/etcdserverpb.KV/DeleteRange", "kv/deleterange", unary<delete_range>},
    {"/etcdserverpb.KV/Compact", "kv/compaction", unary<compact>},
    {"/etcdserverpb.Watch/Watch", "watch", serve_watches, Method::Kind::Watch},
    {"/etcdserverpb.Lease/LeaseGrant", "lease/grant", unary<grant_lease>},
    {"/etcdserverpb.Lease/LeaseRevoke", "lease/revoke", unary<revoke_lease>},
    {"/etcdserverpb.Lease/LeaseKeepAlive", "lease/keepalive", keep_leases_alive, Method::Kind::Stream},
    {"/etcdserverpb.Lease/LeaseTimeToLive", "lease/timetolive", unary<describe_lease>},
    {"/etcdserverpb.Lease/LeaseLeases", "lease/leases", unary<list_leases>},
    {"/v3lockpb.Lock/Lock", "lock/lock", unary<acquire_lock>, Method::Kind::Blocking},
    {"/v3lockpb.Lock/Unlock", "lock/unlock", unary<release_lock>},
    {"/v3electionpb.Election/Campaign", "election/campaign", unary<campaign>, Method::Kind::Blocking},
    {"/v3electionpb.Election/Proclaim", "election/proclaim", unary<proclaim>},
    {"/v3electionpb.Election/Leader", "election/leader", unary<get_leader>},
    {"/v3electionpb.Election/Observe", "election/observe", observe_leaders, Method::Kind::Stream},
    {"/v3electionpb.Election/Resign", "election/resign", unary<resign>},
    {"/etcdserverpb.Cluster/MemberList", "cluster/member/list", unary<list_members>, Method::Kind::Public},
    {"/etcdserverpb.Maintenance/Status", "maintenance/status", unary<get_status>, Method::Kind::Public},
    {"/etcdserverpb.Maintenance/Alarm", "maintenance/alarm", unary<list_alarms>, Method::Kind::Public},
    {"/etcdserverpb.Maintenance/Defragment", "maintenance/defragment", unary<defragment>},
    {"/etcdserverpb.Maintenance/Snapshot", "maintenance/snapshot", send_snapshot, Method::Kind::Stream},
    {"/etcdserverpb.Auth/Authenticate", "auth/authenticate", unary<authenticate>, Method::Kind::Public},
    {"/etcdserverpb.Auth/AuthStatus", "auth/status", unary<get_auth_status>, Method::Kind::Public},
    {"/grpc.health.v1.Health/Check", "", check_grpc_health, Method::Kind::Public},
    {"/grpc.health.v1.Health/Watch", "", watch_grpc_health, Method::Kind::PublicStream},
});

/// For the methods whose paths begin like these.
struct Substitute {
  std::string_view grpc_path;
  std::string_view json_path;
  std::string_view command;
};

constexpr auto kSubstitutes = std::to_array<Substitute>({
    {"/etcdserverpb.Auth/User", "auth/user/", "pawl user"},
    {"/etcdserverpb.Auth/Role", "auth/role/", "pawl role"},
    {"/etcdserverpb.Auth/Auth", "auth/", "pawl auth"},
    {"/etcdserverpb.Cluster/Member", "cluster/member/", "pawl member"},
    {"/etcdserverpb.Maintenance/MoveLeader", "maintenance/transfer-leadership", "pawl leader transfer"},
    {"/etcdserverpb.Maintenance/Hash", "maintenance/hash", "pawl group list --format json"},
    {"/etcdserverpb.Maintenance/Downgrade", "maintenance/downgrade", "pawl upgrade"},
});

const Method* find_method(std::string_view path, std::string_view Method::* field) {
  const auto found = std::ranges::find(kMethods, path, field);
  return found == kMethods.end() ? nullptr : &*found;
}

}  // namespace

const Method* find_grpc_method(std::string_view path) { return find_method(path, &Method::grpc_path); }

Status unimplemented(std::string_view path) {
  Status status = kUnimplemented;
  const auto found = std::ranges::find_if(kSubstitutes, [&](const Substitute& it) {
    return path.starts_with(it.grpc_path) || path.starts_with(it.json_path);
  });
  if (found != kSubstitutes.end()) status.message.append("; use `").append(found->command).append("`");
  return status;
}

const Method* find_json_method(std::string_view path) {
  // The lease methods also have older paths.
  if (path.starts_with("kv/lease/")) path.remove_prefix(path.find('/') + 1);
  return path.empty() ? nullptr : find_method(path, &Method::json_path);
}

}  // namespace pawl::real::etcd
