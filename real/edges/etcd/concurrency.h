#pragma once
// The Lock and Election services. They use the same keys as the recipes of etcd's client, so the two exclude
// each other: every contender creates NAME/LEASE, and the oldest key wins.

#include "real/edges/etcd/context.h"
#include "real/edges/etcd/proto/election.pb.h"
#include "real/edges/etcd/proto/lock.pb.h"

namespace pawl::real::etcd {

Task<Status> acquire_lock(Context& context, const v3lockpb::LockRequest& request,
                          v3lockpb::LockResponse& response);
Task<Status> release_lock(Context& context, const v3lockpb::UnlockRequest& request,
                          v3lockpb::UnlockResponse& response);

Task<Status> campaign(Context& context, const v3electionpb::CampaignRequest& request,
                      v3electionpb::CampaignResponse& response);
Task<Status> proclaim(Context& context, const v3electionpb::ProclaimRequest& request,
                      v3electionpb::ProclaimResponse& response);
Task<Status> resign(Context& context, const v3electionpb::ResignRequest& request,
                    v3electionpb::ResignResponse& response);
Task<Status> get_leader(Context& context, const v3electionpb::LeaderRequest& request,
                        v3electionpb::LeaderResponse& response);
Task<Status> observe_leaders(Context& context);

}  // namespace pawl::real::etcd
