#pragma once
// The checks of a KV request that need no data: its form, its size and its caller's rights.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Status admit(const Context& context, const pb::RangeRequest& request);
Status admit(const Context& context, const pb::PutRequest& request);
Status admit(const Context& context, const pb::TxnRequest& request);

using Operations = google::protobuf::RepeatedPtrField<pb::RequestOp>;

inline const Operations& branch_of(const pb::TxnRequest& request, bool succeeded) {
  return succeeded ? request.success() : request.failure();
}

bool only_reads(const Operations& operations);

}  // namespace pawl::real::etcd
