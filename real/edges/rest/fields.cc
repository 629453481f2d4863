#include "real/edges/rest/fields.h"

#include <absl/strings/ascii.h>
#include <fmt/format.h>
#include <google/protobuf/util/time_util.h>

#include <algorithm>
#include <charconv>
#include <optional>

#include "core/wire/store.pb.h"
#include "core/wire/utf8.h"
#include "real/edges/rest/json.h"

namespace pawl::real::rest {
namespace {

template <class Number>
std::optional<Number> parse_integer(std::string_view text) {
  Number number{};
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (error != std::errc{} || end != text.data() + text.size()) return std::nullopt;
  return number;
}

std::optional<std::uint64_t> parse_timestamp(std::string text) {
  using google::protobuf::util::TimeUtil;
  if (const auto number = parse_integer<std::uint64_t>(text)) return number;
  // An unescaped plus sign in a query arrives as a space.
  std::ranges::replace(text, ' ', '+');
  google::protobuf::Timestamp time;
  if (text.contains('\0') || !TimeUtil::FromString(text, &time)) return std::nullopt;
  // Zero would mean "now".
  return static_cast<std::uint64_t>(std::max<std::int64_t>(TimeUtil::TimestampToMicroseconds(time), 1));
}

std::optional<bool> parse_flag(std::string text) {
  absl::AsciiStrToLower(&text);
  if (text.empty() || text == "true" || text == "1") return true;
  if (text == "false" || text == "0") return false;
  return std::nullopt;
}

}  // namespace

OrRefusal<void> set_field(api::Message& message, const FieldDescriptor& field, std::string text) {
  using google::protobuf::Reflection;
  const Reflection& reflection = *message.GetReflection();
  const auto assign = [&](auto value, auto get, auto set, std::string_view expected) -> OrRefusal<void> {
    if (!value) return refuse(400, fmt::format("{} must be {}", field.name(), expected));
    if (reflection.HasField(message, &field) && (reflection.*get)(message, &field) != *value)
      return refuse(400, fmt::format("{} is given twice with different values", field.name()));
    if constexpr (std::is_null_pointer_v<decltype(set)>) {
      reflection.SetString(&message, &field, *std::move(value));
    } else {
      (reflection.*set)(&message, &field, *value);
    }
    return {};
  };
  switch (field.cpp_type()) {
    case FieldDescriptor::CPPTYPE_BOOL:
      return assign(parse_flag(text), &Reflection::GetBool, &Reflection::SetBool, "true or false");
    case FieldDescriptor::CPPTYPE_INT32:
      return assign(parse_integer<std::int32_t>(text), &Reflection::GetInt32, &Reflection::SetInt32,
                    "a 32-bit integer");
    case FieldDescriptor::CPPTYPE_INT64:
      return assign(parse_integer<std::int64_t>(text), &Reflection::GetInt64, &Reflection::SetInt64,
                    "a 64-bit integer");
    case FieldDescriptor::CPPTYPE_UINT32:
      return assign(parse_integer<std::uint32_t>(text), &Reflection::GetUInt32, &Reflection::SetUInt32,
                    "an unsigned 32-bit integer");
    case FieldDescriptor::CPPTYPE_UINT64:
      if (field.options().GetExtension(v1::rules).timestamp())
        return assign(parse_timestamp(text), &Reflection::GetUInt64, &Reflection::SetUInt64,
                      "microseconds since 1970, or an RFC 3339 time");
      return assign(parse_integer<std::uint64_t>(text), &Reflection::GetUInt64, &Reflection::SetUInt64,
                    "an unsigned 64-bit integer");
    case FieldDescriptor::CPPTYPE_ENUM: {
      const auto* value = field.enum_type()->FindValueByName(text);
      return assign(value != nullptr ? std::optional(value) : std::nullopt, &Reflection::GetEnum,
                    &Reflection::SetEnum, fmt::format("a value of {}", field.enum_type()->name()));
    }
    case FieldDescriptor::CPPTYPE_STRING: {
      const bool is_valid = field.type() == FieldDescriptor::TYPE_BYTES || wire::to_utf8(text) == text;
      return assign(is_valid ? std::optional(std::move(text)) : std::nullopt, &Reflection::GetString, nullptr,
                    "UTF-8");
    }
    default: return refuse(400, fmt::format("{} can only be set in a JSON body", field.name()));
  }
}

OrRefusal<void> check_payload_sizes(const api::Message& message) {
  const auto& reflection = *message.GetReflection();
  std::vector<const FieldDescriptor*> fields;
  reflection.ListFields(message, &fields);
  OrRefusal<void> result;
  for (const FieldDescriptor* field : fields) {
    const v1::FieldRules& rules = field->options().GetExtension(v1::rules);
    if (field->message_type() != nullptr && field->is_repeated()) {
      for (int i = 0; result && i < reflection.FieldSize(message, field); ++i)
        result = check_payload_sizes(reflection.GetRepeatedMessage(message, field, i));
    } else if (field->message_type() != nullptr) {
      result = check_payload_sizes(reflection.GetMessage(message, field));
    } else if (rules.payload() && rules.max() > 0 && !field->is_repeated()) {
      std::string scratch;
      const std::size_t size = reflection.GetStringReference(message, field, &scratch).size();
      if (size > rules.max())
        return refuse(413,
                      fmt::format("{} has {} bytes, the maximum is {}", field->name(), size, rules.max()));
    }
    if (!result) break;
  }
  return result;
}

}  // namespace pawl::real::rest
