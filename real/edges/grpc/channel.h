#pragma once
// Outgoing gRPC connections to a node, from a client or from another node.

#include <grpcpp/channel.h>

#include <memory>
#include <string>

#include "core/base/time.h"

namespace pawl::real::api {

/// Request metadata of the Cluster service: the ID of the member that is to serve the call.
inline constexpr const char* kMemberHeader = "pawl-member";

/// A channel with its own connection, which reconnects quickly. Calls fail if it does not connect within
/// `patience`.
std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Duration patience);

}  // namespace pawl::real::api
