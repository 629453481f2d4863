#pragma once
// HTTP/2, for gRPC and for JSON. It uses nghttp2, because the gRPC library cannot serve other requests on its
// connections, and would pass each call between threads.

#include "real/edges/etcd/port/session.h"

namespace pawl::real::etcd {

std::unique_ptr<Session> http2_session(SessionContext context);

}  // namespace pawl::real::etcd
