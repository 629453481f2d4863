#pragma once
// Serves the Auth service: users, roles and the switch.

#include "real/api/methods.h"

namespace pawl::real::api {

UnaryHandler auth_handler(const google::protobuf::MethodDescriptor& method);

}  // namespace pawl::real::api
