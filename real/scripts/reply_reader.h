#pragma once
// Reads RESP2 values, the form in which commands and scripts return their results.

#include <cstdint>
#include <optional>
#include <string_view>

#include "real/redis/commands.h"

namespace pawl::real::scripts {

struct ReplyToken {
  enum class Kind : std::uint8_t { Nil, Integer, String, Status, Error, Array };
  Kind kind = Kind::Nil;
  std::string_view text{};
  /// The integer, or how many array elements follow.
  std::int64_t number = 0;
};

/// Removes one token from the front of `bytes`. None if they are malformed.
inline std::optional<ReplyToken> take_token(std::string_view& bytes) {
  using Kind = ReplyToken::Kind;
  const std::size_t end = bytes.find("\r\n", 1);
  if (end == std::string_view::npos) return std::nullopt;
  const char type = bytes.front();
  const std::string_view line = bytes.substr(1, end - 1);
  bytes.remove_prefix(end + 2);
  if (type == '+' || type == '-') return ReplyToken{type == '+' ? Kind::Status : Kind::Error, line};
  const auto number = resp::read_integer(line);
  if (!number) return std::nullopt;
  if (type == ':') return ReplyToken{Kind::Integer, {}, *number};
  if (*number < 0) return ReplyToken{};
  if (type == '*') return ReplyToken{Kind::Array, {}, *number};
  const auto size = static_cast<std::size_t>(*number);
  if (type != '$' || size + 2 > bytes.size()) return std::nullopt;
  const ReplyToken string{Kind::String, bytes.substr(0, size)};
  bytes.remove_prefix(size + 2);
  return string;
}

}  // namespace pawl::real::scripts
