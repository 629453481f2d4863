#pragma once
// etcd's JSON gateway, /version and /health.

#include "real/edges/etcd/port/exchange.h"

namespace pawl::real::etcd {

void serve_json(PortState& port, const std::shared_ptr<Exchange>& exchange);

/// Finishes the exchange with an error in the gateway's format.
void refuse_json(Exchange& exchange, unsigned http_status, const Status& status);

}  // namespace pawl::real::etcd
