#pragma once
// Sets the fields of a request from the text of paths, query parameters and headers.

#include <string>

#include "real/edges/rest/routes.h"

namespace pawl::real::rest {

/// Refuses text that does not fit the scalar `field`, and a value other than one that the field already has.
OrRefusal<void> set_field(api::Message& message, const FieldDescriptor& field, std::string text);

/// Refuses with 413 if a value anywhere in the message exceeds its limit.
OrRefusal<void> check_payload_sizes(const api::Message& message);

}  // namespace pawl::real::rest
