#pragma once
// The KV service, apart from Txn.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Task<Status> get_range(Context& context, const pb::RangeRequest& request, pb::RangeResponse& response);
Task<Status> put_key(Context& context, const pb::PutRequest& request, pb::PutResponse& response);
Task<Status> delete_range(Context& context, const pb::DeleteRangeRequest& request,
                          pb::DeleteRangeResponse& response);
Task<Status> compact(Context& context, const pb::CompactionRequest& request,
                     pb::CompactionResponse& response);

}  // namespace pawl::real::etcd
