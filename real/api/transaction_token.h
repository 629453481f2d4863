#pragma once
// The token in which a client carries an interactive transaction. It holds only conditions and writes that
// the client could also send in a Txn, so it needs no signature. A checksum detects truncation.

#include <expected>
#include <string>

#include "core/transactions/interactive.h"

namespace pawl::real::api {

/// Safe in URLs and JSON without escaping.
std::string encode_token(const transactions::OpenTransaction& transaction);
std::expected<transactions::OpenTransaction, Error> decode_token(const std::string& token);

}  // namespace pawl::real::api
