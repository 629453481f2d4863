#pragma once
// HTTP/1, one request at a time.

#include "real/edges/etcd/port/session.h"

namespace pawl::real::etcd {

std::unique_ptr<Session> http1_session(SessionContext context);

}  // namespace pawl::real::etcd
