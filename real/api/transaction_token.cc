#include "real/api/transaction_token.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <utility>

#include "core/wire/api.h"
#include "core/wire/crc32c.h"
#include "core/wire/transactions.pb.h"
#include "core/wire/utf8.h"

namespace pawl::real::api {
namespace {

using transactions::OpenTransaction;

/// The format's version and the checksum.
std::string token_header(std::string_view body) { return fmt::format("t1.{:08x}.", wire::crc32c(0, body)); }

std::unexpected<Error> invalid_token() {
  return std::unexpected(
      Error{ErrorCode::InvalidArgument,
            "the transaction token is missing or damaged: pass the complete `transaction` of "
            "the latest response"});
}

}  // namespace

std::string encode_token(const OpenTransaction& transaction) {
  auto [snapshot, work, last_number] = transaction.work.state();
  v1::TransactionState message;
  std::erase_if(work.conditions, [&](const machine::Condition& condition) {
    const auto* stands = std::get_if<machine::SequenceStands>(&condition);
    if (stands == nullptr || wire::to_utf8(stands->name) == stands->name) return false;
    v1::SequenceRead& read = *message.add_binary_names();
    read.set_name(stands->name);
    read.set_incarnation(stands->incarnation);
    read.set_revision(stands->revision);
    return true;
  });
  message.set_idempotency_key(transaction.idempotency_key);
  message.set_snapshot(snapshot);
  *message.mutable_work() = wire::write_call(machine::Request{.key = {}, .operation = std::move(work)},
                                             node::WhenNotLeader::Forward);
  if (last_number) message.set_last_number(*last_number);
  message.set_age(transaction.ticket.age);
  message.set_conflicts(transaction.ticket.conflicts);
  message.set_pin_owner(transaction.ticket.owner);
  for (const GroupId group : transaction.ticket.groups)
    message.add_pinned_groups(static_cast<std::uint32_t>(group.value));
  const std::string body = absl::WebSafeBase64Escape(message.SerializeAsString());
  return token_header(body) + body;
}

std::expected<OpenTransaction, Error> decode_token(const std::string& token) {
  const std::string body = token.substr(token.rfind('.') + 1);
  std::string bytes;
  v1::TransactionState message;
  if (!token.starts_with(token_header(body)) || !absl::WebSafeBase64Unescape(body, &bytes) ||
      !message.ParseFromString(bytes) || message.snapshot() == 0)
    return invalid_token();
  auto call = wire::read_call(std::move(*message.mutable_work()->mutable_transact()));
  if (!call) return invalid_token();
  auto steps = std::get<machine::Transaction>(std::move(std::get<machine::Request>(call->content).operation));
  for (const v1::SequenceRead& read : message.binary_names())
    steps.conditions.emplace_back(machine::SequenceStands{read.name(), read.incarnation(), read.revision()});
  auto work = transactions::Optimistic::resume(
      {.snapshot = message.snapshot(),
       .work = std::move(steps),
       .last_number = message.has_last_number() ? std::optional(message.last_number()) : std::nullopt});
  if (!work) return invalid_token();
  transactions::Ticket ticket{message.age(), message.conflicts(), message.pin_owner()};
  for (const std::uint32_t group : message.pinned_groups()) ticket.groups.insert(GroupId{group});
  return OpenTransaction{*std::move(work), message.idempotency_key(), std::move(ticket)};
}

}  // namespace pawl::real::api
