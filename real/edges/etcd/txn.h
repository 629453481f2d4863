#pragma once
// KV.Txn. Most transactions are one store transaction. For the others, the adapter evaluates the comparisons
// at a snapshot, commits the writes if the results still hold, and computes the responses from the history.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Task<Status> txn(Context& context, const pb::TxnRequest& request, pb::TxnResponse& response);

}  // namespace pawl::real::etcd
