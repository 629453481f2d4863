#include "core/wire/store_codec.h"

#include <algorithm>
#include <array>
#include <memory>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/machine/store/row_tracker.h"
#include "core/machine/store/version.h"
#include "core/wire/commit_messages.h"
#include "core/wire/embedded.h"
#include "core/wire/store_direct.h"
#include "core/wire/store_messages.h"

namespace pawl::wire {
namespace {

template <class Message>
std::string serialize(const auto& value) {
  Message message;
  to_proto(value, message);
  return message.SerializeAsString();
}

template <class Message, class Value>
auto parse(const std::string& bytes, const auto& wrap) -> std::expected<decltype(wrap(Value{})), WireError> {
  Message message;
  Value value;
  if (message.ParseFromString(bytes) && from_proto(message, value)) return wrap(std::move(value));
  return wrong(std::string(Message::descriptor()->name()) + ": corrupt or from a newer version");
}

/// The same for the steps and results, which every request of the store has.
template <class Message>
std::string serialize_directly(const auto& value) {
  std::string bytes;
  bytes.reserve(encoded_size(value));
  FieldWriter writer(bytes);
  if (!write_fields(value, writer)) bytes = serialize<Message>(value);
  return bytes;
}

template <class Message, class Value>
auto parse_directly(const std::string& bytes, const auto& wrap)
    -> std::expected<decltype(wrap(Value{})), WireError> {
  if (Value value; read_fields(bytes, value)) return wrap(std::move(value));
  return parse<Message, Value>(bytes, wrap);
}

}  // namespace

std::string encode(const machine::StoreOperation& operation) {
  return serialize_directly<v1::Step>(*operation.step);
}
/// Most of a busy log, so it is written in one pass into a string of the right size.
std::string encode(const machine::PlainSet& set) {
  using Fields = v1::SetKeyRequest;
  using Form = google::protobuf::internal::WireFormatLite;
  using Output = google::protobuf::io::CodedOutputStream;
  const std::array<std::pair<int, std::string_view>, 3> texts{{{Fields::kSpaceFieldNumber, set.space},
                                                               {Fields::kKeyFieldNumber, set.key},
                                                               {Fields::kValueFieldNumber, set.value}}};
  const auto size_of = [](int field, std::uint64_t number) {
    return Form::TagSize(field, Form::TYPE_UINT64) + Output::VarintSize64(number);
  };
  std::size_t size = set.ttl_ms == 0 ? 0 : size_of(Fields::kTtlMsFieldNumber, set.ttl_ms);
  for (const auto& [field, text] : texts)
    size += text.empty() ? 0 : size_of(field, text.size()) + text.size();
  std::string bytes(size_of(v1::Step::kSetFieldNumber, size) + size, '\0');
  auto* next = reinterpret_cast<std::uint8_t*>(bytes.data());
  const auto begin_field = [&](int field, std::size_t length) {
    next = Output::WriteVarint64ToArray(length,
                                        Form::WriteTagToArray(field, Form::WIRETYPE_LENGTH_DELIMITED, next));
  };
  begin_field(v1::Step::kSetFieldNumber, size);
  for (const auto& [field, text] : texts) {
    if (text.empty()) continue;
    begin_field(field, text.size());
    next = Output::WriteRawToArray(text.data(), static_cast<int>(text.size()), next);
  }
  if (set.ttl_ms != 0) Form::WriteUInt64ToArray(Fields::kTtlMsFieldNumber, set.ttl_ms, next);
  return bytes;
}
std::string encode(const machine::StoreCondition& condition) {
  return serialize<v1::KeyCompare>(*condition.compare);
}
std::string encode(const machine::StoreResult& result) {
  return serialize_directly<v1::StepResult>(*result.result);
}
std::string encode(const machine::CommitOperation& operation) {
  return serialize<commit_proto::CommitRequest>(*operation.request);
}
std::string encode(const machine::CommitResult& result) {
  return serialize<commit_proto::CommitReply>(*result.reply);
}

std::string encode(const machine::StoreRow& row) {
  if (!row.version) return serialize<commit_proto::Record>(*row.record);
  constexpr std::size_t kNumbersBytes = 64;
  std::string bytes;
  bytes.reserve(kNumbersBytes + row.space.size() + row.version->key().size() + row.version->stored_size());
  append_version_fields(row.space, *row.version, bytes);
  return bytes;
}

void append_version_fields(std::string_view space, const store::Version& from, std::string& bytes) {
  using Row = commit_proto::VersionRow;
  FieldWriter to(bytes);
  to.text(Row::kSpaceFieldNumber, space);
  to.text(Row::kKeyFieldNumber, from.key());
  to.text(Row::kValueFieldNumber, from.view());
  to.varint(Row::kRevisionFieldNumber, from.position.revision);
  to.varint(Row::kOrdinalFieldNumber, from.position.ordinal);
  to.varint(Row::kAgeFieldNumber,
            std::max(from.position.revision, from.moved_revision()) - from.create_revision);
  to.varint(Row::kTimestampFieldNumber, from.timestamp ^ from.position.revision);
  to.varint(Row::kVersionFieldNumber, from.count);
  to.zigzag(Row::kExpiresNsFieldNumber, from.expires().ns);
  if (from.session() != nullptr)
    to.always_text(Row::kSessionFieldNumber, serialize<proto::Guard>(*from.session()));
  to.varint(Row::kMovedRevisionFieldNumber, from.moved_revision());
  to.varint(Row::kBorrowedSizeFieldNumber, from.borrowed_size());
  to.varint(Row::kPatchOffsetFieldNumber, from.patch().offset);
  to.text(Row::kPatchFieldNumber, from.patch().bytes.view());
}

std::expected<machine::StoreOperation, WireError> decode_store_operation(const std::string& bytes) {
  return parse_directly<v1::Step, store::Step>(bytes, store::operation);
}

std::optional<machine::PlainSet> view_plain_set(std::string_view bytes) {
  using Fields = v1::SetKeyRequest;
  FieldReader step(bytes);
  const auto fields = step.message(v1::Step::kSetFieldNumber);
  if (!fields || !step.rest().empty()) return std::nullopt;
  FieldReader from(*fields);
  const machine::PlainSet set{.space = from.message(Fields::kSpaceFieldNumber).value_or(""),
                              .key = from.message(Fields::kKeyFieldNumber).value_or(""),
                              .value = from.message(Fields::kValueFieldNumber).value_or(""),
                              .ttl_ms = from.varint(Fields::kTtlMsFieldNumber)};
  return from.rest().empty() ? std::optional(set) : std::nullopt;
}

std::expected<machine::StoreCondition, WireError> decode_store_condition(const std::string& bytes) {
  return parse<v1::KeyCompare, store::KeyCompare>(bytes, store::condition);
}

std::expected<machine::StoreResult, WireError> decode_store_result(const std::string& bytes) {
  return parse_directly<v1::StepResult, store::StepResult>(bytes, store::result);
}

std::expected<machine::CommitOperation, WireError> decode_commit_operation(const std::string& bytes) {
  return parse<commit_proto::CommitRequest, commit::CommitRequest>(bytes, [](commit::CommitRequest it) {
    return machine::CommitOperation{{}, std::make_shared<const commit::CommitRequest>(std::move(it))};
  });
}

std::expected<machine::CommitResult, WireError> decode_commit_result(const std::string& bytes) {
  auto result = parse<commit_proto::CommitReply, commit::CommitReply>(bytes, [](commit::CommitReply it) {
    return machine::CommitResult{std::make_shared<const commit::CommitReply>(std::move(it))};
  });
  if (result && std::holds_alternative<commit::Queued>(result->reply->value))
    return wrong("CommitReply: tickets are not sent between nodes");
  return result;
}

std::expected<machine::StoreRow, WireError> decode_record_row(const std::string& bytes) {
  return parse<commit_proto::Record, commit::Record>(bytes, store::row_of);
}

std::expected<machine::StoreRow, WireError> decode_version_row(const std::string& bytes) {
  commit_proto::VersionRow from;
  if (!from.ParseFromString(bytes)) return wrong("VersionRow: corrupt");
  // Only an imported key has a revision above its position.
  const std::uint64_t highest = std::max(from.revision(), from.moved_revision());
  if (from.age() > highest || from.key().size() > store::kVersionKeyBytesMax ||
      (from.patch().empty() && from.patch_offset() != 0))
    return wrong("VersionRow: corrupt");
  store::Lifetime lifetime{{from.expires_ns()}};
  if (from.has_session()) from_proto(*from.mutable_session(), lifetime.session.emplace());
  const store::VersionFields version{.key = from.key(),
                                     .value = Bytes(from.value()),
                                     .position = {from.revision(), from.ordinal()},
                                     .timestamp = from.timestamp() ^ from.revision(),
                                     .create_revision = highest - from.age(),
                                     .count = from.version(),
                                     .lifetime = std::move(lifetime),
                                     .borrowed_size = from.borrowed_size(),
                                     .patch = {from.patch_offset(), Bytes(from.patch())},
                                     .moved_revision = from.moved_revision()};
  return machine::StoreRow{.space = from.space(), .version = store::Version::make(version)};
}

}  // namespace pawl::wire
