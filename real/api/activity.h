#pragma once
// Serves pawl.v1.Activity.

#include <string>
#include <string_view>

#include "real/api/gateway.h"
#include "real/host/activity.h"

namespace pawl::real::api {

/// Null stands for anybody while access control is off.
Visibility visibility_for(const auth::UserPtr& user);

/// Printable ASCII for any bytes.
std::string escape_name(std::string_view name);

void serve_activity(Gateway& gateway, const CallContext& context, MessagePtr request, Respond respond);

}  // namespace pawl::real::api
