#pragma once
// The token in which a client carries an interactive transaction. It holds only conditions and writes that
// the client could also send in a Txn, so it needs no signature. A checksum detects truncation.

#include <expected>
#include <set>
#include <string>

#include "real/transactions/optimistic.h"

namespace pawl::real::api {

struct Pins {
  std::uint64_t owner = 0;
  /// Not checked against the number of groups.
  std::set<GroupId> groups{};
};

struct OpenTransaction {
  transactions::Optimistic work;
  std::string idempotency_key;
  Pins pins;
};

/// Safe in URLs and JSON without escaping.
std::string encode_token(const OpenTransaction& transaction);
std::expected<OpenTransaction, Error> decode_token(const std::string& token);

}  // namespace pawl::real::api
