#pragma once
// Who may call a method at all. A method of an unknown service needs an administrator.

#include "real/api/methods.h"

namespace pawl::real::api {

/// Wraps the handler, unless the gateway checks everything that the method does.
void restrict_access(Method& method);

}  // namespace pawl::real::api
