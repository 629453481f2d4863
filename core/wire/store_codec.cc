#include "core/wire/store_codec.h"

#include <memory>
#include <utility>

#include "core/machine/store/operations.h"
#include "core/machine/store/row_tracker.h"
#include "core/machine/store/version.h"
#include "core/wire/commit_messages.h"
#include "core/wire/embedded.h"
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

}  // namespace

std::string encode(const machine::StoreOperation& operation) { return serialize<v1::Step>(*operation.step); }
std::string encode(const machine::StoreCondition& condition) {
  return serialize<v1::KeyCompare>(*condition.compare);
}
std::string encode(const machine::StoreResult& result) { return serialize<v1::StepResult>(*result.result); }
std::string encode(const machine::CommitOperation& operation) {
  return serialize<commit_proto::CommitRequest>(*operation.request);
}
std::string encode(const machine::CommitResult& result) {
  return serialize<commit_proto::CommitReply>(*result.reply);
}

std::string encode(const machine::StoreRow& row) {
  if (!row.version) return serialize<commit_proto::Record>(*row.record);
  const store::Version& from = *row.version;
  commit_proto::VersionRow to;
  if (!row.space.empty()) to.set_space(row.space);
  to.set_key(from.key);
  to.set_value(from.value.data(), from.value.size());
  to.set_revision(from.position.revision);
  to.set_ordinal(from.position.ordinal);
  to.set_age(from.position.revision - from.create_revision);
  to.set_timestamp(from.timestamp ^ from.position.revision);
  to.set_version(from.count);
  to.set_moved_revision(from.moved_revision);
  to.set_expires_ns(from.expires().ns);
  if (from.session() != nullptr) to_proto(*from.session(), *to.mutable_session());
  return to.SerializeAsString();
}

std::expected<machine::StoreOperation, WireError> decode_store_operation(const std::string& bytes) {
  return parse<v1::Step, store::Step>(bytes, store::operation);
}

std::expected<machine::StoreCondition, WireError> decode_store_condition(const std::string& bytes) {
  return parse<v1::KeyCompare, store::KeyCompare>(bytes, store::condition);
}

std::expected<machine::StoreResult, WireError> decode_store_result(const std::string& bytes) {
  return parse<v1::StepResult, store::StepResult>(bytes, store::result);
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
  if (!from.ParseFromString(bytes) || from.age() > from.revision()) return wrong("VersionRow: corrupt");
  store::Lifetime lifetime{{from.expires_ns()}};
  if (from.has_session()) from_proto(*from.mutable_session(), lifetime.session.emplace());
  store::Version version{.key = from.key(),
                         .value = Bytes(from.value()),
                         .position = {from.revision(), from.ordinal()},
                         .timestamp = from.timestamp() ^ from.revision(),
                         .create_revision = from.revision() - from.age(),
                         .count = from.version(),
                         .lifetime = lifetime.share(),
                         .moved_revision = from.moved_revision()};
  return machine::StoreRow{.space = from.space(),
                           .version = std::make_shared<const store::Version>(std::move(version))};
}

}  // namespace pawl::wire
