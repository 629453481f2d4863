#include "real/api/transaction_token.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <utility>

#include "core/wire/api.h"
#include "core/wire/crc32c.h"
#include "core/wire/transactions.pb.h"

namespace pawl::real::api {
namespace {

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
  const auto& [snapshot, work, last_number] = transaction.work.state();
  v1::TransactionState message;
  message.set_idempotency_key(transaction.idempotency_key);
  message.set_snapshot(snapshot);
  *message.mutable_work() =
      wire::write_call(machine::Request{.key = {}, .operation = work}, node::WhenNotLeader::Forward);
  if (last_number) message.set_last_number(*last_number);
  message.set_pin_owner(transaction.pins.owner);
  for (const GroupId group : transaction.pins.groups)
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
  auto work = transactions::Optimistic::resume(
      {.snapshot = message.snapshot(),
       .work = std::get<machine::Transaction>(std::move(std::get<machine::Request>(call->content).operation)),
       .last_number = message.has_last_number() ? std::optional(message.last_number()) : std::nullopt});
  if (!work) return invalid_token();
  Pins pins{message.pin_owner()};
  for (const std::uint32_t group : message.pinned_groups()) pins.groups.insert(GroupId{group});
  return OpenTransaction{*std::move(work), message.idempotency_key(), std::move(pins)};
}

}  // namespace pawl::real::api
