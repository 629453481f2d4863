#pragma once
// The Watch service: many watches on one stream.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Task<Status> serve_watches(Context& context);

}  // namespace pawl::real::etcd
