#include "real/edges/rest/openapi.h"

#include <fmt/format.h>
#include <google/protobuf/descriptor.pb.h>

#include <cctype>
#include <nlohmann/json.hpp>

#include "core/base/check.h"
#include "core/wire/api_descriptors.h"
#include "core/wire/store.pb.h"
#include "real/edges/rest/routes.h"

namespace pawl::real::rest {
namespace {

namespace pb = google::protobuf;
using nlohmann::json;

json typed(const char* type) { return {{"type", type}}; }
json typed(const char* type, const char* format) { return {{"type", type}, {"format", format}}; }

json parameter_object(std::string_view name, const char* place, const std::string& description,
                      const json& schema = typed("string")) {
  json parameter = {{"name", name}, {"in", place}, {"schema", schema}};
  if (!description.empty()) parameter["description"] = description;
  return parameter;
}

/// The leading comment, on one line.
template <class Descriptor>
std::string comment_of(const Descriptor* descriptor) {
  pb::SourceLocation location;
  if (descriptor == nullptr || !descriptor->GetSourceLocation(&location)) return "";
  std::string text = location.leading_comments;
  std::erase(text, '\n');
  return text.erase(0, text.find_first_not_of(' '));
}

class OpenApiBuilder {
 public:
  OpenApiBuilder() {
    pb::FileDescriptorSet files;
    const bool is_parsed = files.ParseFromString(std::string(wire::api_descriptor_set()));
    PAWL_CHECK(is_parsed);
    commented_.AllowUnknownDependencies();
    for (const pb::FileDescriptorProto& file : files.file()) commented_.BuildFile(file);
  }

  json build() {
    json document;
    document["openapi"] = "3.0.3";
    document["info"] = {
        {"title", "pawl"},
        {"version", "v1"},
        {"description",
         "Keys, gap-free sequences and locks. In JSON, bytes are base64 and 64-bit integers are strings."}};
    for (const Route& route : routes()) {
      std::string verb = route.method->http_method;
      for (char& letter : verb) letter = static_cast<char>(std::tolower(letter));
      document["paths"][route.method->http_path][verb] = operation(route);
    }
    schemas_["Error"]["properties"]["response"] = {
        {"type", "object"},
        {"description", "For a missing key or a failed condition: the operation's response."}};
    document["components"]["schemas"] = schemas_;
    return document;
  }

 private:
  std::string comment(const FieldDescriptor& field) const {
    return comment_of(commented_.FindFieldByName(field.full_name()));
  }

  /// Adds the schema of `type` on first use.
  json reference(const pb::Descriptor& type) {
    const std::string name(type.full_name().substr(type.file()->package().size() + 1));
    if (!schemas_.contains(name)) {
      json& schema = schemas_[name] = typed("object");
      const std::string description = comment_of(commented_.FindMessageTypeByName(type.full_name()));
      if (!description.empty()) schema["description"] = description;
      for (int i = 0; i < type.field_count(); ++i)
        schema["properties"][std::string(type.field(i)->name())] = property(*type.field(i));
    }
    return {{"$ref", "#/components/schemas/" + name}};
  }

  json value_schema(const FieldDescriptor& field) {
    switch (field.cpp_type()) {
      case FieldDescriptor::CPPTYPE_MESSAGE: return reference(*field.message_type());
      case FieldDescriptor::CPPTYPE_BOOL: return typed("boolean");
      case FieldDescriptor::CPPTYPE_INT32:
      case FieldDescriptor::CPPTYPE_UINT32: return typed("integer");
      case FieldDescriptor::CPPTYPE_INT64: return typed("string", "int64");
      case FieldDescriptor::CPPTYPE_UINT64: return typed("string", "uint64");
      case FieldDescriptor::CPPTYPE_STRING:
        return field.type() == FieldDescriptor::TYPE_BYTES ? typed("string", "byte") : typed("string");
      case FieldDescriptor::CPPTYPE_ENUM: {
        json schema = typed("string");
        for (int i = 0; i < field.enum_type()->value_count(); ++i)
          schema["enum"].push_back(field.enum_type()->value(i)->name());
        return schema;
      }
      default: return typed("number");
    }
  }

  json property(const FieldDescriptor& field) {
    json schema = value_schema(field);
    if (field.is_repeated()) schema = {{"type", "array"}, {"items", schema}};
    const std::string description = comment(field);
    if (description.empty()) return schema;
    // OpenAPI 3.0 ignores the siblings of a reference.
    if (schema.contains("$ref")) schema = {{"allOf", json::array({schema})}};
    schema["description"] = description;
    return schema;
  }

  json query_parameter(const QueryParameter& parameter) {
    const FieldDescriptor& field = *parameter.fields.back();
    std::string description;
    for (const FieldDescriptor* level : parameter.fields)
      if (std::string text = comment(*level); !text.empty()) description = std::move(text);
    const bool is_time = field.options().GetExtension(v1::rules).timestamp();
    if (is_time) description += " Microseconds since 1970, or an RFC 3339 time.";
    const bool is_text = is_time || field.type() == FieldDescriptor::TYPE_BYTES;
    return parameter_object(parameter.name, "query", description,
                            is_text ? typed("string") : value_schema(field));
  }

  json parameters(const Route& route) {
    json all = json::array();
    if (route.path_field != nullptr) {
      all.push_back(
          parameter_object(route.path_field->name(), "path", "Percent-encoded; may contain slashes."));
      all.back()["required"] = true;
    }
    for (const QueryParameter& parameter : route.parameters) {
      all.push_back(
          parameter.name != "idempotency_key"
              ? query_parameter(parameter)
              : parameter_object("Idempotency-Key", "header",
                                 "A retry with the same key has no second effect. Prefer a UUIDv7."));
    }
    all.push_back(parameter_object("encoding", "query",
                                   "Of bytes in JSON: `base64`, as in these schemas, or `text`. With `text`, "
                                   "bytes that are not UTF-8 are in "
                                   "a member NAME_base64 instead."));
    if (route.returns_value) {
      all.push_back(parameter_object("format", "query",
                                     "`raw` for the value, `json` for the entry. Overrides Accept."));
      all.push_back(
          parameter_object("If-None-Match", "header", "Respond with 304 if the key has this ETag."));
    }
    if (route.returns_value || route.field("if_revision") != nullptr)
      all.push_back(
          parameter_object("If-Match", "header", "Only if the key has this ETag, or with `*`, exists."));
    if (route.field("if_absent") != nullptr)
      all.push_back(parameter_object("If-None-Match", "header", "`*`: only if the key does not exist."));
    if (route.field("cursor") != nullptr)
      all.push_back(
          parameter_object("Last-Event-ID", "header", "Resume after this event. Overrides `cursor`."));
    return all;
  }

  json responses(const Route& route) {
    const pb::Descriptor& output = *route.method->descriptor->output_type();
    json all;
    json& success = all["200"];
    success["description"] =
        route.method->stream ? "Server-sent events. The schema describes each event's data." : "Success.";
    success["content"][route.method->stream ? "text/event-stream" : "application/json"]["schema"] =
        reference(output);
    if (route.returns_value) {
      success["content"]["application/octet-stream"]["schema"] = typed("string", "binary");
      all["304"]["description"] = "The key still has the ETag in If-None-Match.";
    }
    if (route.returns_value || &output == v1::WriteReply::descriptor())
      success["headers"]["ETag"] = {{"description", "The key's revision, in quotes."},
                                    {"schema", typed("string")}};
    all["default"]["description"] = "An error. `certainty` says whether the request took effect.";
    all["default"]["content"]["application/json"]["schema"] = reference(*v1::Error::descriptor());
    return all;
  }

  json operation(const Route& route) {
    const pb::MethodDescriptor& method = *route.method->descriptor;
    json result = {{"operationId", fmt::format("{}_{}", method.service()->name(), method.name())},
                   {"tags", json::array({method.service()->name()})},
                   {"description", comment_of(commented_.FindMethodByName(method.full_name()))},
                   {"parameters", parameters(route)},
                   {"responses", responses(route)}};
    if (route.body_field != nullptr) {
      result["requestBody"]["content"]["application/octet-stream"]["schema"] = typed("string", "binary");
    } else if (route.method->http_method != "GET" && route.method->http_method != "DELETE") {
      result["requestBody"]["content"]["application/json"]["schema"] = reference(*method.input_type());
    }
    return result;
  }

  /// The generated descriptors have no comments.
  pb::DescriptorPool commented_;
  json schemas_ = json::object();
};

}  // namespace

const std::string& openapi_document() {
  static const std::string document = OpenApiBuilder().build().dump() + '\n';
  return document;
}

}  // namespace pawl::real::rest
