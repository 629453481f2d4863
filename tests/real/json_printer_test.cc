// The REST port's JSON printer agrees with protobuf's on random messages of every type of the API.

#include "real/edges/rest/json_printer.h"

#include <google/protobuf/util/json_util.h>
#include <gtest/gtest.h>

#include <limits>
#include <nlohmann/json.hpp>
#include <random>

#include "core/wire/store.pb.h"
#include "real/api/methods.h"

namespace pawl::real::rest {
namespace {

using google::protobuf::Message;
using Field = google::protobuf::FieldDescriptor;
using Reflection = google::protobuf::Reflection;

class RandomMessages {
 public:
  void fill(Message& message, int depth) {
    const auto& type = *message.GetDescriptor();
    for (int i = 0; i < type.field_count(); ++i)
      for (auto count = random_() % 3; count > 0; --count) add(message, *type.field(i), depth);
  }

 private:
  template <class Value>
  Value one_of(std::initializer_list<Value> values) {
    return values.begin()[random_() % values.size()];
  }

  void add(Message& message, const Field& field, int depth) {
    const Reflection& reflection = *message.GetReflection();
    const auto set = [&](auto singular, auto repeated, auto value) {
      (reflection.*(field.is_repeated() ? repeated : singular))(&message, &field, value);
    };
    const auto bits = one_of<std::uint64_t>({0, 1, UINT64_MAX, std::uint64_t{1} << 63U, random_()});
    using R = Reflection;
    using Real = std::numeric_limits<double>;
    switch (field.cpp_type()) {
      case Field::CPPTYPE_BOOL: return set(&R::SetBool, &R::AddBool, bits != 0);
      case Field::CPPTYPE_INT32: return set(&R::SetInt32, &R::AddInt32, static_cast<std::int32_t>(bits));
      case Field::CPPTYPE_UINT32: return set(&R::SetUInt32, &R::AddUInt32, static_cast<std::uint32_t>(bits));
      case Field::CPPTYPE_INT64: return set(&R::SetInt64, &R::AddInt64, static_cast<std::int64_t>(bits));
      case Field::CPPTYPE_UINT64: return set(&R::SetUInt64, &R::AddUInt64, bits);
      case Field::CPPTYPE_ENUM: return set(&R::SetEnumValue, &R::AddEnumValue, one_of({0, 1, 2, 999}));
      case Field::CPPTYPE_FLOAT: return set(&R::SetFloat, &R::AddFloat, 0.1F);
      case Field::CPPTYPE_DOUBLE:
        return set(&R::SetDouble, &R::AddDouble,
                   one_of({0.0, -2.0, 0.1, 1e300, Real::infinity(), -Real::infinity(), Real::quiet_NaN()}));
      case Field::CPPTYPE_STRING: {
        using namespace std::string_literals;
        std::string text = one_of({""s, "plain"s, "\"\\/<\n\0\x7f"s, "失敗\u2028😀"s});
        if (field.type() == Field::TYPE_BYTES && random_() % 2 == 0) text += "\xff\xfe";
        return field.is_repeated() ? reflection.AddString(&message, &field, text)
                                   : reflection.SetString(&message, &field, text);
      }
      case Field::CPPTYPE_MESSAGE:
        if (depth == 0) return;
        return fill(field.is_repeated() ? *reflection.AddMessage(&message, &field)
                                        : *reflection.MutableMessage(&message, &field),
                    depth - 1);
    }
  }

  std::mt19937_64 random_{1};
};

/// A template because protobuf has renamed an option.
template <class Options = google::protobuf::util::JsonPrintOptions>
nlohmann::json printed_by_protobuf(const Message& message) {
  Options options;
  options.preserve_proto_field_names = true;
  if constexpr (requires { options.always_print_fields_with_no_presence; }) {
    options.always_print_fields_with_no_presence = true;
  } else {
    options.always_print_primitive_fields = true;
  }
  std::string text;
  EXPECT_TRUE(google::protobuf::util::MessageToJsonString(message, &text, options).ok());
  return nlohmann::json::parse(text);
}

TEST(JsonPrinter, AgreesWithProtobufOnEveryResponse) {
  RandomMessages random;
  ASSERT_FALSE(api::methods().empty());
  for (const api::Method& method : api::methods()) {
    const auto& type = *method.descriptor->output_type();
    for (int round = 0; round < 20; ++round) {
      const api::MessagePtr message(
          google::protobuf::MessageFactory::generated_factory()->GetPrototype(&type)->New());
      if (round > 0) random.fill(*message, 4);
      const nlohmann::json expected = printed_by_protobuf(*message);
      ASSERT_EQ(nlohmann::json::parse(message_json(*message, Encoding::Base64)), expected) << type.name();
      const auto from_text = to_protobuf_json(message_json(*message, Encoding::Text), type, Encoding::Text);
      ASSERT_EQ(nlohmann::json::parse(from_text.value()), expected) << type.name();
    }
  }
}

TEST(JsonPrinter, TextThatIsNotUtf8HasAnotherName) {
  v1::GetKeyReply reply;
  reply.mutable_entry()->set_key("a\"b");
  reply.mutable_entry()->set_value("\xff");
  EXPECT_TRUE(
      message_json(reply, Encoding::Text).starts_with(R"({"entry":{"key":"a\"b","value_base64":"/w==",)"));
}

}  // namespace
}  // namespace pawl::real::rest
