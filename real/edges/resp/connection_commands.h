#pragma once
// The commands that set up a connection. False means: run the command again later.

#include "real/edges/resp/asks.h"
#include "real/edges/resp/client_state.h"
#include "real/edges/resp/responder.h"

namespace pawl::real::resp {

bool run_hello(const Command& command, Responder& responder, ClientState& client, const Asks& asks);
bool run_auth(const Command& command, Responder& responder);
bool run_select(const Command& command, Responder& responder, const Asks& asks);
bool run_redirect(const Command& command, Responder& responder);

}  // namespace pawl::real::resp
