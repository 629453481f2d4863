#pragma once
// Turns the results of API methods into HTTP responses and server-sent events.

#include <string>

#include "real/edges/rest/binding.h"

namespace pawl::real::rest {

HttpResponse make_response(const HttpRequest& request, Presentation presentation,
                           const api::Response& response);

/// The message's `cursor`, if it has one, is the event's ID.
std::string format_event(const api::StreamReply& reply, Encoding encoding);
std::string format_error_event(const wire::ApiError& error);

}  // namespace pawl::real::rest
