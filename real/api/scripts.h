#pragma once
// Connects the script runner to the gateway, and serves Scripts.Run.

#include "real/api/gateway.h"

namespace pawl::real::api {

/// Submits through `gateway` on behalf of the caller.
std::unique_ptr<scripts::Backend> script_backend(const Gateway& gateway, const CallContext& context);

void serve_script(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond);

}  // namespace pawl::real::api
