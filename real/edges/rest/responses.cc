#include "real/edges/rest/responses.h"

#include <fmt/format.h>

#include "core/base/check.h"
#include "core/wire/store.pb.h"
#include "real/edges/rest/json.h"
#include "real/edges/rest/json_printer.h"

namespace pawl::real::rest {
namespace {

std::string entity_tag(std::uint64_t revision) { return fmt::format("\"{}\"", revision); }

HttpResponse json_response(const api::Message& reply, Presentation presentation) {
  return {.body = message_json(reply, presentation.encoding) + '\n'};
}

HttpResponse key_not_found(const api::Message& reply, Presentation presentation) {
  return error_response({{ErrorCode::NotFound, "the key does not exist"}, {}},
                        message_json(reply, presentation.encoding));
}

HttpResponse precondition_failed(const std::string& reply) {
  HttpResponse response =
      error_response({{ErrorCode::Conflict, "the request's condition does not hold"}, {}}, reply);
  response.status = 412;
  return response;
}

HttpResponse value_response(const HttpRequest& request, Presentation presentation,
                            const v1::GetKeyReply& reply) {
  if (!reply.has_entry()) return key_not_found(reply, presentation);
  const std::string tag = entity_tag(reply.entry().revision());
  const auto matches = [&](std::string_view tags) { return tags == "*" || tags.contains(tag); };
  HttpResponse response;
  if (!matches(request.header("if-match").value_or("*"))) {
    response = precondition_failed({});
  } else if (matches(request.header("if-none-match").value_or(""))) {
    response.status = 304;
  } else if (presentation.wants_json) {
    response = json_response(reply, presentation);
  } else {
    response = {.content_type = "application/octet-stream", .body = reply.entry().value()};
  }
  response.headers = {{"ETag", tag}, {"Vary", "Accept"}, {"Pawl-Revision", std::to_string(reply.revision())}};
  return response;
}

HttpResponse write_response(const HttpRequest& request, Presentation presentation,
                            const v1::WriteReply& reply) {
  if (!reply.applied() && presentation.is_conditional)
    return precondition_failed(message_json(reply, presentation.encoding));
  if (!reply.applied() && !reply.existed()) return key_not_found(reply, presentation);
  HttpResponse response = json_response(reply, presentation);
  if (reply.applied() && request.method != "DELETE")
    response.headers.emplace_back("ETag", entity_tag(reply.revision()));
  return response;
}

}  // namespace

HttpResponse make_response(const HttpRequest& request, Presentation presentation,
                           const api::Response& response) {
  if (!response) return error_response(response.error());
  const api::Message* reply = response->get();
  if (const auto* get = dynamic_cast<const v1::GetKeyReply*>(reply))
    return value_response(request, presentation, *get);
  if (const auto* write = dynamic_cast<const v1::WriteReply*>(reply))
    return write_response(request, presentation, *write);
  return json_response(*reply, presentation);
}

std::string format_event(const api::StreamReply& reply, Encoding encoding) {
  const api::Message& message = reply.message();
  const FieldDescriptor* cursor = message.GetDescriptor()->FindFieldByName("cursor");
  const std::string id =
      cursor != nullptr ? "id: " + message.GetReflection()->GetString(message, cursor) + '\n' : "";
  const auto print = [&](const api::Message& it) { return message_json(it, encoding); };
  std::string json = print(message);
  if (!reply.events().empty()) {
    constexpr std::string_view kStart = R"({"events":[)";
    PAWL_CHECK(json.starts_with(kStart));
    json.insert(kStart.size(), reply.events_text(static_cast<std::size_t>(encoding), print));
  }
  return id + "data: " + json + "\n\n";
}

std::string format_error_event(const wire::ApiError& error) {
  return "event: error\ndata: " + error_response(error).body + '\n';
}

}  // namespace pawl::real::rest
