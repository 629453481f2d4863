#pragma once
// Finds the API method of a request, and says where in a request each of the method's fields goes.

#include <string>
#include <string_view>
#include <vector>

#include "real/api/methods.h"
#include "real/edges/rest/message.h"

namespace pawl::real::rest {

using google::protobuf::FieldDescriptor;

struct QueryParameter {
  /// Such as `ttl_ms` or `guard.token`. The fields of `options` have no prefix.
  std::string name;
  /// From the request message down to a scalar field.
  std::vector<const FieldDescriptor*> fields;
};

struct Route {
  const api::Method* method = nullptr;
  /// The path is `prefix`, then the value of `path_field` if there is one, then `suffix`.
  std::string prefix;
  const FieldDescriptor* path_field = nullptr;
  std::string suffix;
  /// If set, the body is this field's raw bytes. Otherwise it is the request in JSON, or empty.
  const FieldDescriptor* body_field = nullptr;
  std::vector<QueryParameter> parameters;
  /// The response is a key's raw value, unless the client asks for JSON.
  bool returns_value = false;
  /// It needs no login.
  bool is_public = false;

  /// Null if the request has no such field.
  const FieldDescriptor* field(const std::string& name) const {
    return method->descriptor->input_type()->FindFieldByName(name);
  }
};

const std::vector<Route>& routes();

/// Refuses with 404 or 405. Removes a trailing slash that is not part of a name from the path.
OrRefusal<const Route*> find_route(HttpRequest& request);

}  // namespace pawl::real::rest
