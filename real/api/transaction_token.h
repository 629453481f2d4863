#pragma once
// The token in which a client carries an interactive transaction. It holds only conditions and writes that
// the client could also send in a Txn, so it needs no signature. A checksum detects truncation.
//
// A token is either one text, which each call replaces, or a row of parts (core/transactions/kept.h). All
// are safe in URLs and JSON without escaping.

#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/transactions/kept.h"

namespace pawl::real::api {

struct DecodedToken {
  transactions::OpenTransaction transaction;
  /// None unless the token is in parts.
  std::optional<transactions::TokenPosition> position{};
};

struct EncodedPart {
  std::string text;
  std::uint64_t digest = 0;
};

std::string encode_token(const transactions::OpenTransaction& transaction);
EncodedPart encode_first_part(const transactions::OpenTransaction& transaction);
EncodedPart encode_next_part(transactions::Optimistic::State addition, std::uint64_t follows);
std::string encode_position(transactions::TokenPosition position);

/// A whole token of either form.
std::expected<DecodedToken, Error> decode_token(std::string_view token);
/// Any number of consecutive parts.
std::expected<std::vector<transactions::TokenPart>, Error> decode_parts(std::string_view text);
std::expected<transactions::TokenPosition, Error> decode_position(std::string_view text);

}  // namespace pawl::real::api
