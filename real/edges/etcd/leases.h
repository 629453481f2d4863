#pragma once
// The Lease service. A lease is a lock, which its keys have as their session. The lock's owner text holds the
// granted TTL and the granting user.
//
// A lock lasts at most a day. A longer lease also has a timer, a key of kMetaSpace with the lease's TTL, and
// every node renews the lock for as long as the timer has left. Renewals never shorten a lock, so they need
// no coordination.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

struct Lease {
  std::int64_t id = 0;
  std::uint64_t token = 0;
  std::int64_t ttl_seconds = 0;
  /// Empty if access control was off.
  std::string user{};
  /// Of the lock.
  Duration left{};
};

Task<Status> find_lease(Context& context, std::int64_t id, Lease& lease);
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
