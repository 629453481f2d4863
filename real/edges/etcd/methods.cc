#include "real/edges/etcd/methods.h"

#include <algorithm>
#include <array>

#include "real/edges/etcd/cluster.h"
#include "real/edges/etcd/concurrency.h"
#include "real/edges/etcd/kv.h"
#include "real/edges/etcd/leases.h"
#include "real/edges/etcd/logins.h"
#include "real/edges/etcd/txn.h"
#include "real/edges/etcd/watch_stream.h"

namespace pawl::real::etcd {
namespace {

template <class Request, class Response>
Task<Status> serve_unary(Context& context, Task<Status> (*handler)(Context&, const Request&, Response&)) {
  Request request;
  const bool has_request = co_await context.call->read(request);
  if (!has_request) co_return kNoRequest;
  Response response;
  const Status status = co_await handler(context, request, response);
  if (!status.ok()) co_return status;
  // Large reads were refused long before this, but the size of a write's response is known only afterwards.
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
    {"/etcdserverpb.KV/Range", "kv/range", unary<get_range>},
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
    {"/etcdserverpb.Auth/Authenticate", "auth/authenticate", unary<authenticate>, Method::Kind::Public},
});

const Method* find_method(std::string_view path, std::string_view Method::* field) {
  const auto found = std::ranges::find(kMethods, path, field);
  return found == kMethods.end() ? nullptr : &*found;
}

}  // namespace

const Method* find_grpc_method(std::string_view path) { return find_method(path, &Method::grpc_path); }

const Method* find_json_method(std::string_view path) {
  // The lease methods also have older paths.
  if (path.starts_with("kv/lease/")) path.remove_prefix(path.find('/') + 1);
  return find_method(path, &Method::json_path);
}

}  // namespace pawl::real::etcd
