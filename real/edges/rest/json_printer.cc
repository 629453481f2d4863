#include "real/edges/rest/json_printer.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <cmath>
#include <iterator>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/check.h"
#include "core/wire/utf8.h"

namespace pawl::real::rest {
namespace {

class JsonPrinter {
 public:
  explicit JsonPrinter(Encoding encoding) : encoding_(encoding) {}

  std::string print(const google::protobuf::Message& message) && {
    print_message(message);
    return std::move(text_);
  }

 private:
  using Message = google::protobuf::Message;
  using Reflection = google::protobuf::Reflection;
  using Field = google::protobuf::FieldDescriptor;

  /// A singular field, or an element of a repeated one.
  struct Value {
    const Message& message;
    const Field& field;
    int index = 0;

    auto get(auto singular, auto repeated) const {
      const Reflection& reflection = *message.GetReflection();
      return field.is_repeated() ? (reflection.*repeated)(message, &field, index)
                                 : (reflection.*singular)(message, &field);
    }
    const Message& nested() const {
      const Reflection& reflection = *message.GetReflection();
      return field.is_repeated() ? reflection.GetRepeatedMessage(message, &field, index)
                                 : reflection.GetMessage(message, &field);
    }
    std::string bytes() const { return get(&Reflection::GetString, &Reflection::GetRepeatedString); }
  };

  /// Recurses as deep as the response is nested, which the script interpreter bounds for its values.
  void print_message(const Message& message) {
    const google::protobuf::Descriptor& type = *message.GetDescriptor();
    text_ += '{';
    bool is_first = true;
    for (int i = 0; i < type.field_count(); ++i) {
      const Field& field = *type.field(i);
      if (field.has_presence() && !message.GetReflection()->HasField(message, &field)) continue;
      if (!std::exchange(is_first, false)) text_ += ',';
      print_member(message, field);
    }
    text_ += '}';
  }

  void print_member(const Message& message, const Field& field) {
    PAWL_CHECK(!field.is_map());
    const bool wants_text = encoding_ == Encoding::Text && field.type() == Field::TYPE_BYTES;
    if (wants_text && !field.is_repeated()) {
      std::string bytes = Value{message, field}.bytes();
      if (wire::to_utf8(bytes) == bytes) {
        append("\"{}\":", field.name());
        return print_string(std::move(bytes));
      }
    }
    // A list has one name for all its elements, so it is always base64.
    append("\"{}{}\":", field.name(), wants_text ? kBase64Suffix : "");
    if (!field.is_repeated()) return print_value({message, field});
    text_ += '[';
    for (int i = 0, count = message.GetReflection()->FieldSize(message, &field); i < count; ++i) {
      if (i > 0) text_ += ',';
      print_value({message, field, i});
    }
    text_ += ']';
  }

  void print_value(const Value& value) {
    using R = Reflection;
    switch (value.field.cpp_type()) {
      case Field::CPPTYPE_MESSAGE: return print_message(value.nested());
      case Field::CPPTYPE_BOOL: return append("{}", value.get(&R::GetBool, &R::GetRepeatedBool));
      case Field::CPPTYPE_INT32: return append("{}", value.get(&R::GetInt32, &R::GetRepeatedInt32));
      case Field::CPPTYPE_UINT32: return append("{}", value.get(&R::GetUInt32, &R::GetRepeatedUInt32));
      case Field::CPPTYPE_INT64: return append("\"{}\"", value.get(&R::GetInt64, &R::GetRepeatedInt64));
      case Field::CPPTYPE_UINT64: return append("\"{}\"", value.get(&R::GetUInt64, &R::GetRepeatedUInt64));
      case Field::CPPTYPE_FLOAT: return print_number(value.get(&R::GetFloat, &R::GetRepeatedFloat));
      case Field::CPPTYPE_DOUBLE: return print_number(value.get(&R::GetDouble, &R::GetRepeatedDouble));
      case Field::CPPTYPE_ENUM: {
        const int number = value.get(&R::GetEnumValue, &R::GetRepeatedEnumValue);
        const auto* known = value.field.enum_type()->FindValueByNumber(number);
        return known != nullptr ? append("\"{}\"", known->name()) : append("{}", number);
      }
      case Field::CPPTYPE_STRING:
        if (value.field.type() == Field::TYPE_STRING) return print_string(value.bytes());
        return append("\"{}\"", absl::Base64Escape(value.bytes()));
    }
  }

  void print_number(auto number) {
    if (std::isfinite(number)) return append("{}", number);
    text_ += std::isnan(number) ? "\"NaN\"" : number > 0 ? "\"Infinity\"" : "\"-Infinity\"";
  }

  void print_string(std::string text) {
    text_ += nlohmann::json(std::move(text)).dump(-1, ' ', false, nlohmann::json::error_handler_t::replace);
  }

  template <class... Arguments>
  void append(fmt::format_string<Arguments...> format, Arguments&&... arguments) {
    fmt::format_to(std::back_inserter(text_), format, std::forward<Arguments>(arguments)...);
  }

  Encoding encoding_;
  std::string text_;
};

}  // namespace

std::string message_json(const google::protobuf::Message& message, Encoding encoding) {
  return JsonPrinter(encoding).print(message);
}

}  // namespace pawl::real::rest
