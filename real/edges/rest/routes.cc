#include "real/edges/rest/routes.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "core/base/check.h"
#include "core/wire/cluster.pb.h"
#include "core/wire/store.pb.h"
#include "real/edges/rest/json.h"

namespace pawl::real::rest {
namespace {

void add_parameters(const google::protobuf::Descriptor& type, const QueryParameter& parent, Route& route) {
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor* field = type.field(i);
    const bool is_recursive = std::ranges::count(parent.fields, field) > 0;
    if (field->is_repeated() || is_recursive || field == route.path_field || field == route.body_field)
      continue;
    if (field->options().GetExtension(v1::rules).internal()) continue;
    QueryParameter parameter = parent;
    parameter.fields.push_back(field);
    if (field->message_type() == nullptr) {
      parameter.name += field->name();
      route.parameters.push_back(std::move(parameter));
    } else {
      if (field->name() != "options") parameter.name.append(field->name()).append(".");
      add_parameters(*field->message_type(), parameter, route);
    }
  }
}

Route make_route(const api::Method& method) {
  Route route;
  route.method = &method;
  std::string_view path = method.http_path;
  route.prefix = take_until(path, '{');
  if (!path.empty()) {
    route.path_field = route.field(std::string(take_until(path, '}')));
    PAWL_CHECK(route.path_field != nullptr);
    route.suffix = path;
  }
  const FieldDescriptor* value = route.field("value");
  if (value != nullptr && value->options().GetExtension(v1::rules).payload()) route.body_field = value;
  route.returns_value = method.descriptor->output_type() == v1::GetKeyReply::descriptor();
  // Init checks its caller itself, because it must work while the node has no current policy.
  route.is_public = method.descriptor->input_type() == v1::StatusRequest::descriptor() ||
                    method.descriptor->input_type() == v1::InitRequest::descriptor();
  add_parameters(*method.descriptor->input_type(), {}, route);
  return route;
}

bool path_matches(const Route& route, std::string_view path) {
  if (route.path_field == nullptr) return path == route.prefix;
  return path.starts_with(route.prefix) && path.substr(route.prefix.size()).ends_with(route.suffix);
}

const Route* best_route(std::string_view verb, std::string_view path) {
  const Route* best = nullptr;
  for (const Route& route : routes()) {
    if (route.method->http_method != verb || !path_matches(route, path)) continue;
    if (best == nullptr || route.suffix.size() > best->suffix.size()) best = &route;
  }
  return best;
}

}  // namespace

const std::vector<Route>& routes() {
  static const std::vector<Route> all = [] {
    std::vector<Route> made;
    for (const api::Method& method : api::methods()) made.push_back(make_route(method));
    return made;
  }();
  return all;
}

OrRefusal<const Route*> find_route(HttpRequest& request) {
  const std::string_view verb = request.method == "HEAD" ? "GET" : std::string_view(request.method);
  const Route* best = best_route(verb, request.path);
  if (request.path.ends_with('/') && (best == nullptr || request.path == best->prefix)) {
    if (const Route* route = best_route(verb, request.path.substr(0, request.path.size() - 1))) {
      request.path.pop_back();
      return route;
    }
  }
  if (best != nullptr) return best;

  std::set<std::string_view> allowed;
  for (const Route& route : routes())
    if (path_matches(route, request.path)) allowed.insert(route.method->http_method);
  if (allowed.empty()) return refuse(404, "no such route; /openapi.json lists the routes");
  if (allowed.contains("GET")) allowed.insert("HEAD");
  auto refusal = refuse(405, fmt::format("no {} route has this path; /openapi.json lists the routes", verb));
  refusal.error().headers.emplace_back("Allow", fmt::format("{}", fmt::join(allowed, ", ")));
  return refusal;
}

}  // namespace pawl::real::rest
