#pragma once
// Finds out why a gRPC port refuses a client. gRPC itself reports only that the handshake failed.

#include <string>
#include <vector>

#include "real/tls/context.h"

namespace pawl::real::tls {

/// Connects to each endpoint, in plain text if `context` is null, and returns "ENDPOINT: CAUSE" for those
/// where TLS is the problem. Takes at most a second.
std::vector<std::string> diagnose(const Context* context, const std::vector<std::string>& endpoints);

}  // namespace pawl::real::tls
