// The store's steps and results are encoded without the protobuf library, which must not show in the bytes.

#include "core/wire/store_codec.h"

#include <gtest/gtest.h>

#include <random>

#include "core/wire/store.pb.h"

namespace pawl::wire {
namespace {

namespace pb = google::protobuf;

void fill_randomly(pb::Message& message, std::mt19937_64& random);

void set_randomly(pb::Message& message, const pb::FieldDescriptor* field, std::mt19937_64& random) {
  const pb::Reflection& fields = *message.GetReflection();
  const std::uint64_t bits = random();
  const std::uint64_t number = random() % 4 == 0 ? 0 : bits >> (random() % 64);
  if (field->is_repeated()) {
    for (std::uint64_t left = number % 3; left > 0 && field->message_type() != nullptr; --left)
      fill_randomly(*fields.AddMessage(&message, field), random);
    return;
  }
  switch (field->cpp_type()) {
    case pb::FieldDescriptor::CPPTYPE_MESSAGE:
      return fill_randomly(*fields.MutableMessage(&message, field), random);
    case pb::FieldDescriptor::CPPTYPE_UINT64: return fields.SetUInt64(&message, field, number);
    case pb::FieldDescriptor::CPPTYPE_UINT32:
      return fields.SetUInt32(&message, field, static_cast<std::uint32_t>(number));
    case pb::FieldDescriptor::CPPTYPE_BOOL: return fields.SetBool(&message, field, number % 2 == 0);
    case pb::FieldDescriptor::CPPTYPE_STRING:
      return fields.SetString(&message, field,
                              std::string(number % 300, 'x') + (number % 5 == 1 ? "\u00e9" : ""));
    default: return;
  }
}

void fill_randomly(pb::Message& message, std::mt19937_64& random) {
  for (int at = 0; at < message.GetDescriptor()->field_count(); ++at) {
    const pb::FieldDescriptor* field = message.GetDescriptor()->field(at);
    // These two are not part of a step.
    if (field->name() != "options" && field->name() != "idempotency_key" && random() % 2 == 0)
      set_randomly(message, field, random);
  }
}

template <class Message>
void expect_same_bytes(const auto& decode) {
  std::mt19937_64 random(1);  // NOLINT(cert-msc32-c,cert-msc51-cpp)
  for (int at = 0; at < Message::descriptor()->field_count(); ++at) {
    const pb::FieldDescriptor* alternative = Message::descriptor()->field(at);
    if (!std::string_view(alternative->message_type()->file()->name()).starts_with("core/wire/store"))
      continue;
    for (int round = 0; round < 200; ++round) {
      Message message;
      set_randomly(message, alternative, random);
      const auto decoded = decode(message.SerializeAsString());
      ASSERT_TRUE(decoded) << message.DebugString();
      // Decoding packs the records of an append into a batch.
      if (alternative->name() == "append_stream") {
        ASSERT_TRUE(message.ParseFromString(encode(*decoded)));
      }
      ASSERT_EQ(encode(*decoded), message.SerializeAsString()) << message.DebugString();
    }
  }
}

TEST(StoreCodec, StepsHaveTheLibrarysBytes) { expect_same_bytes<v1::Step>(decode_store_operation); }
TEST(StoreCodec, ResultsHaveTheLibrarysBytes) { expect_same_bytes<v1::StepResult>(decode_store_result); }

TEST(StoreCodec, RepeatedMessagesAreMerged) {
  v1::Step first;
  first.mutable_set()->set_value("v");
  v1::Step second;
  second.mutable_set()->set_key("k");
  const auto decoded = decode_store_operation(first.SerializeAsString() + second.SerializeAsString());
  ASSERT_TRUE(decoded);
  first.MergeFrom(second);
  EXPECT_EQ(encode(*decoded), first.SerializeAsString());
}

TEST(StoreCodec, DamagedStepsAreRefused) {
  v1::Step step;
  step.mutable_get()->set_space("s");
  std::string bytes = step.SerializeAsString();
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(decode_store_operation(bytes.substr(0, size)));
  bytes.back() = '\xff';
  EXPECT_FALSE(decode_store_operation(bytes));
}

}  // namespace
}  // namespace pawl::wire
