#pragma once
// One blocking gRPC call to one node, for methods without a generated stub.

#include <google/protobuf/message.h>

#include <expected>
#include <string>

#include "core/base/error.h"
#include "core/base/time.h"

namespace pawl::real::cli {

std::expected<void, Error> call_unary(const std::string& address, const std::string& path,
                                      const google::protobuf::Message& request,
                                      google::protobuf::Message& reply, Duration timeout);

}  // namespace pawl::real::cli
