#pragma once
// Computes the responses of a transaction from the history, where the store cannot return them itself.

#include <vector>

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

/// A Range, Put or DeleteRange, and the place for its response.
struct PlannedOperation {
  const pb::RequestOp* request;
  pb::ResponseOp* response;
};

/// Fills in what the operations return if they run right after revision `base`. Writes nothing.
Task<Status> replay(Context& context, const std::vector<PlannedOperation>& operations, std::uint64_t base,
                    pb::ResponseHeader& header);

}  // namespace pawl::real::etcd
