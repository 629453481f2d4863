#pragma once
// What the receiving node adds to stream requests: it chooses partitions, repeats long polls and unpacks
// batches.

#include <functional>

#include "real/api/gateway.h"

namespace pawl::real::api {

/// Whether the request reads a stream, or has an append without a partition.
bool needs_stream_handling(const node::Ask& ask);
/// The request is authorized.
void submit_stream_request(const Gateway& gateway, const CallContext& context, CallerPtr caller,
                           wire::ApiAsk ask, std::function<void(Answered)> done);

}  // namespace pawl::real::api
