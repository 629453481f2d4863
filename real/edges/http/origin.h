#pragma once
// Keeps web pages from using a browser's access to the REST and etcd ports.

#include "real/edges/http/message.h"
#include "real/edges/http/settings.h"

namespace pawl::real::http {

/// `needs_login` is false if the port would serve a caller without any credentials.
std::optional<Refusal> check_origin(const HttpRequest& request, const Settings& port, bool needs_login);

}  // namespace pawl::real::http
