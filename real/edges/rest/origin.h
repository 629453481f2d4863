#pragma once
// Keeps web pages from using a browser's access to the REST port.

#include "core/base/address.h"
#include "real/edges/rest/message.h"

namespace pawl::real::rest {

/// Refuses with 403. `listening` is the configured address of the port.
OrRefusal<void> check_origin(const HttpRequest& request, const Address& listening);

}  // namespace pawl::real::rest
