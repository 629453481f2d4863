#pragma once
// Handlers of the Transactions service. The node keeps no state between calls.

#include "real/api/gateway.h"

namespace pawl::real::api {

void serve_begin(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond);
void serve_execute(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond);
void serve_commit(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond);
void serve_rollback(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond);

}  // namespace pawl::real::api
