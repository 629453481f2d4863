#include "real/api/transaction_token.h"

#include <absl/strings/escaping.h>
#include <fmt/format.h>

#include <charconv>
#include <utility>

#include "core/base/digest.h"
#include "core/wire/api.h"
#include "core/wire/crc32c.h"
#include "core/wire/transactions.pb.h"
#include "core/wire/utf8.h"

namespace pawl::real::api {
namespace {

using transactions::OpenTransaction;
using transactions::Optimistic;
using transactions::TokenPart;

constexpr std::string_view kSingleFormat = "t1";
constexpr std::string_view kPartFormat = "t2";
constexpr char kPartEnd = '~';
constexpr std::size_t kDigestDigits = 16;

std::string token_header(std::string_view format, std::string_view body) {
  return fmt::format("{}.{:08x}.", format, wire::crc32c(0, body));
}

std::unexpected<Error> invalid_token() {
  return std::unexpected(
      Error{ErrorCode::InvalidArgument,
            "the transaction token is missing or damaged: pass the complete `transaction` of "
            "the latest response, or all parts in their order"});
}

v1::TransactionState message_of(Optimistic::State state) {
  v1::TransactionState message;
  std::erase_if(state.work.conditions, [&](const machine::Condition& condition) {
    const auto* stands = std::get_if<machine::SequenceStands>(&condition);
    if (stands == nullptr || wire::to_utf8(stands->name) == stands->name) return false;
    v1::SequenceRead& read = *message.add_binary_names();
    read.set_name(stands->name);
    read.set_incarnation(stands->incarnation);
    read.set_revision(stands->revision);
    return true;
  });
  message.set_snapshot(state.snapshot);
  *message.mutable_work() = wire::write_call(machine::Request{.key = {}, .operation = std::move(state.work)},
                                             node::WhenNotLeader::Forward);
  if (state.last_number) message.set_last_number(*state.last_number);
  return message;
}

v1::TransactionState message_of(const OpenTransaction& transaction) {
  v1::TransactionState message = message_of(transaction.work.state());
  message.set_idempotency_key(transaction.idempotency_key);
  message.set_age(transaction.ticket.age);
  message.set_conflicts(transaction.ticket.conflicts);
  message.set_pin_owner(transaction.ticket.owner);
  for (const GroupId group : transaction.ticket.groups)
    message.add_pinned_groups(static_cast<std::uint32_t>(group.value));
  return message;
}

std::string token_text(std::string_view format, const v1::TransactionState& message) {
  const std::string body = absl::WebSafeBase64Escape(message.SerializeAsString());
  return token_header(format, body) + body;
}

std::uint64_t digest_of_part(std::string_view text) { return Hasher().add(text).finish().low; }

EncodedPart encoded_part(const v1::TransactionState& message) {
  const std::string text = token_text(kPartFormat, message);
  return {text + kPartEnd, digest_of_part(text)};
}

/// Leaves the rest of the content in `message`.
std::optional<TokenPart> read_part(std::string_view format, std::string_view text,
                                   v1::TransactionState& message) {
  const std::string_view body = text.substr(text.rfind('.') + 1);
  std::string bytes;
  if (!text.starts_with(token_header(format, body)) ||
      !absl::WebSafeBase64Unescape({body.data(), body.size()}, &bytes) || !message.ParseFromString(bytes))
    return std::nullopt;
  auto call = wire::read_call(std::move(*message.mutable_work()->mutable_transact()));
  if (!call) return std::nullopt;
  auto work = std::get<machine::Transaction>(std::move(std::get<machine::Request>(call->content).operation));
  for (const v1::SequenceRead& read : message.binary_names())
    work.conditions.emplace_back(machine::SequenceStands{read.name(), read.incarnation(), read.revision()});
  return TokenPart{
      .digest = format == kPartFormat ? digest_of_part(text) : 0,
      .follows = message.follows(),
      .addition = {
          .snapshot = message.snapshot(),
          .work = std::move(work),
          .last_number = message.has_last_number() ? std::optional(message.last_number()) : std::nullopt}};
}

std::expected<std::vector<TokenPart>, Error> read_parts(std::string_view text, v1::TransactionState& first) {
  std::vector<TokenPart> parts;
  for (v1::TransactionState later; !text.empty();) {
    const std::size_t end = text.find(kPartEnd);
    if (end == std::string_view::npos) return invalid_token();
    auto part = read_part(kPartFormat, text.substr(0, end), parts.empty() ? first : later);
    if (!part) return invalid_token();
    parts.push_back(*std::move(part));
    text.remove_prefix(end + 1);
  }
  return parts;
}

}  // namespace

std::string encode_token(const OpenTransaction& transaction) {
  return token_text(kSingleFormat, message_of(transaction));
}

EncodedPart encode_first_part(const OpenTransaction& transaction) {
  return encoded_part(message_of(transaction));
}

EncodedPart encode_next_part(Optimistic::State addition, std::uint64_t follows) {
  v1::TransactionState message = message_of(std::move(addition));
  message.set_follows(follows);
  return encoded_part(message);
}

std::string encode_position(transactions::TokenPosition position) {
  return fmt::format("{:016x}{:016x}", position.first, position.last);
}

std::expected<DecodedToken, Error> decode_token(std::string_view token) {
  const bool is_in_parts = token.starts_with(kPartFormat);
  v1::TransactionState head;
  std::vector<TokenPart> parts;
  if (is_in_parts) {
    if (auto read = read_parts(token, head)) parts = *std::move(read);
  } else if (auto only = read_part(kSingleFormat, token, head)) {
    parts.push_back(*std::move(only));
  }
  auto work = transactions::join_parts(parts);
  if (!work) return invalid_token();
  transactions::Ticket ticket{head.age(), head.conflicts(), head.pin_owner()};
  for (const std::uint32_t group : head.pinned_groups()) ticket.groups.insert(GroupId{group});
  DecodedToken decoded{{*std::move(work), head.idempotency_key(), std::move(ticket)}};
  if (is_in_parts) decoded.position = {parts.front().digest, parts.back().digest};
  return decoded;
}

std::expected<std::vector<TokenPart>, Error> decode_parts(std::string_view text) {
  v1::TransactionState first;
  return read_parts(text, first);
}

std::expected<transactions::TokenPosition, Error> decode_position(std::string_view text) {
  const auto read = [&](std::size_t at, std::uint64_t& digest) {
    const std::string_view digits = text.substr(at, kDigestDigits);
    return std::from_chars(digits.begin(), digits.end(), digest, 16).ptr == digits.end();
  };
  transactions::TokenPosition position;
  if (text.size() == 2 * kDigestDigits && read(0, position.first) && read(kDigestDigits, position.last))
    return position;
  return std::unexpected(
      Error{ErrorCode::InvalidArgument, "the position is damaged: pass that of the latest response"});
}

}  // namespace pawl::real::api
