#pragma once
// gRPC's health service. As in etcd, a node is SERVING while it runs, even without a leader, so that a
// liveness probe does not restart the nodes that are left.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Task<Status> check_grpc_health(Context& context);
Task<Status> watch_grpc_health(Context& context);

}  // namespace pawl::real::etcd
