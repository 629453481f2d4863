#pragma once
// Authentication. A token from Authenticate is the password, encrypted with a key derived from the user's
// secret salt. So any node can check it without stored state, it ends with the password, and a copy of the
// cluster's data is not enough to forge one.

#include "real/edges/etcd/context.h"
#include "real/edges/etcd/proto/cluster.pb.h"

namespace pawl::real::etcd {

/// Sets the context's user under the current policy. Streams repeat it, because rights can be revoked.
Task<Status> identify(Context& context);

Task<Status> authenticate(Context& context, const pb::AuthenticateRequest& request,
                          pb::AuthenticateResponse& response);
Task<Status> get_auth_status(Context& context, const pb::AuthStatusRequest& request,
                             pb::AuthStatusResponse& response);

}  // namespace pawl::real::etcd
