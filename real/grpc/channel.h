#pragma once
// Outgoing gRPC connections to a node, from a client or from another node.

#include <grpcpp/channel.h>

#include <memory>
#include <string>

#include "core/base/time.h"
#include "real/tls/context.h"

namespace pawl::real::api {

/// Request metadata of the Cluster service: the ID of the member that is to serve the call.
inline constexpr const char* kMemberHeader = "pawl-member";

/// The certificates of all channels that this process creates from now on; null for plain text. Any thread.
void set_channel_tls(std::shared_ptr<const tls::Context> context);
std::shared_ptr<const tls::Context> channel_tls();

/// A channel with its own connection, which reconnects quickly. Calls fail if it does not connect within
/// `patience`.
std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Duration patience);
/// The same to one node of a host name: it connects to the gRPC URI, and checks the certificate against
/// `address`.
std::shared_ptr<grpc::Channel> make_channel(const std::string& address, Duration patience,
                                            const std::string& uri);

}  // namespace pawl::real::api
