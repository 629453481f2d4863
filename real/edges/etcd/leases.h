#pragma once
// The Lease service (lease_format.h).

#include "real/edges/etcd/context.h"
#include "real/edges/etcd/lease_format.h"

namespace pawl::real::etcd {

Task<Status> find_lease(Context& context, std::int64_t id, Lease& lease);
/// Visits the leases in the order of their unsigned IDs. It stops with an error if `context.memory` is used
/// up.
Task<Status> for_each_lease(Context& context, const std::function<void(const Lease&)>& visit);
/// Must run several times a day.
Task<Status> renew_long_leases(Context& context);

Task<Status> grant_lease(Context& context, const pb::LeaseGrantRequest& request,
                         pb::LeaseGrantResponse& response);
Task<Status> revoke_lease(Context& context, const pb::LeaseRevokeRequest& request,
                          pb::LeaseRevokeResponse& response);
Task<Status> describe_lease(Context& context, const pb::LeaseTimeToLiveRequest& request,
                            pb::LeaseTimeToLiveResponse& response);
Task<Status> list_leases(Context& context, const pb::LeaseLeasesRequest& request,
                         pb::LeaseLeasesResponse& response);
Task<Status> keep_leases_alive(Context& context);

}  // namespace pawl::real::etcd
