#pragma once
// gRPC's message framing and status trailers.

#include "real/edges/etcd/port/exchange.h"

namespace pawl::real::etcd {

inline constexpr std::string_view kGrpcContentType = "application/grpc";

void serve_grpc(PortState& port, const std::shared_ptr<Exchange>& exchange);

}  // namespace pawl::real::etcd
