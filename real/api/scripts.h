#pragma once
// Connects the script runner to the gateway, and serves Scripts.Run.

#include "real/api/gateway.h"

namespace pawl::real::api {

/// Submits through `gateway` on behalf of the caller.
std::unique_ptr<scripts::Backend> script_backend(const Gateway& gateway, const CallContext& context);

/// A script is no request of the node, so the node's own tracing does not see its time.
void log_slow_scripts(const Gateway& gateway, const CallContext& context,
                      std::span<const scripts::JobPtr> jobs, std::span<const scripts::FinishedJob> finished);

void serve_script(Gateway& gateway, const CallContext& context, MessagePtr message, Respond respond);

}  // namespace pawl::real::api
