#pragma once
// The OpenAPI 3.0 description of all routes, generated from the route table and the comments of the .proto
// files.

#include <string>

namespace pawl::real::rest {

const std::string& openapi_document();

}  // namespace pawl::real::rest
