#include "sim/programs/workloads/message.h"

#include <fmt/format.h>

#include <utility>

#include "sim/linux/base/text.h"
#include "sim/programs/base/json.h"

namespace pawl::sim::external {
namespace {

Message message_with(std::string source, std::string destination, const Json& body, std::string body_text) {
  const Json& type = member(body, "type");
  return {.source = std::move(source),
          .destination = std::move(destination),
          .body = std::move(body_text),
          .type = type.is_null() ? "untyped" : text_of(type),
          .msg_id = integer_of(member(body, "msg_id")),
          .in_reply_to = integer_of(member(body, "in_reply_to"))};
}

}  // namespace

Message make_message(std::string source, std::string destination, const Json& body) {
  return message_with(std::move(source), std::move(destination), body, json_of(body));
}

Json error_body(int code, const std::string& text) {
  return {{"type", "error"}, {"code", code}, {"text", text}};
}

Json body_of(const Message& message) { return parse_object(message.body).value(); }

std::expected<Message, std::string> parse_message(std::string_view line) {
  const auto value = parse_object(line);
  if (!value) return std::unexpected(value.error());
  const Json& source = member(*value, "src");
  const Json& destination = member(*value, "dest");
  const Json& body = member(*value, "body");
  if (!source.is_string() || !destination.is_string() || !body.is_object())
    return std::unexpected("lacks the strings src and dest or the object body");
  return message_with(text_of(source), text_of(destination), body, std::string(member_text(line, "body")));
}

std::string line_of(const Message& message) {
  return fmt::format("{{\"id\":{},\"src\":{},\"dest\":{},\"body\":{}}}\n", message.id,
                     Json(message.source).dump(), Json(message.destination).dump(), message.body);
}

std::string describe(const Message& message) {
  return excerpt(message.type, 60) + ' ' + excerpt(message.body, 2'000);
}

std::string node_name(std::uint32_t index) { return fmt::format("n{}", index); }

}  // namespace pawl::sim::external
