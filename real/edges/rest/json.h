#pragma once
// Errors in protobuf's JSON mapping.

#include <string>

#include "real/api/call.h"
#include "real/edges/rest/message.h"

namespace pawl::real::rest {

/// A pawl.v1.Error. `response`, if given, is JSON that is added under that name.
HttpResponse error_response(const wire::ApiError& error, const std::string& response = {});

std::unexpected<HttpResponse> refuse(unsigned status, std::string detail,
                                     ErrorCode code = ErrorCode::InvalidArgument);

}  // namespace pawl::real::rest
