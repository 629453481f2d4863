#pragma once
// Makes one call to every member that responds, directly or through a node that is reachable.

#include <google/protobuf/message.h>

#include <cstdint>
#include <expected>
#include <functional>
#include <string>

#include "core/base/error.h"
#include "real/cli/flags.h"
#include "real/cli/status.h"

namespace pawl::real::cli {

/// `method` is a gRPC path.
std::expected<void, Error> call_member(const Route& route, Duration timeout, const std::string& method,
                                       const google::protobuf::Message& request,
                                       google::protobuf::Message& reply);

/// The same on a channel that the caller has opened for the route.
std::expected<void, Error> call_member(const std::shared_ptr<grpc::Channel>& channel, std::uint64_t member,
                                       Duration timeout, const std::string& method,
                                       const google::protobuf::Message& request,
                                       google::protobuf::Message& reply);

using MemberResult = std::function<void(std::uint64_t node, const std::expected<void, Error>&)>;

/// `method` is a gRPC path. `reply` holds a member's response while `take` runs for it. Members that do not
/// respond are reported too, unless none does.
void call_each_member(const Flags& flags, const std::string& method, const google::protobuf::Message& request,
                      google::protobuf::Message& reply, const MemberResult& take);

}  // namespace pawl::real::cli
