#pragma once
// Maintenance.Snapshot: the keys and leases at one revision, as a database that etcd can restore.
//
// etcd orders its keys by revision, so a first pass lists them without their values. The second pass reads
// the values, the newest first: those are the likeliest to change, and then to be compacted.

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

Task<Status> send_snapshot(Context& context);

}  // namespace pawl::real::etcd
