#include "core/transactions/kept.h"

#include <algorithm>

#include "core/base/marks.h"
#include "core/base/tunable.h"

namespace pawl::transactions {
namespace {

const tunable::Limit kKeptBytesMax({"limit.bytes-of-kept-transactions", 64U << 20U, 1000, 4000});
/// Of a turn. A client can put any number into its token.
constexpr std::size_t kBytesPerGroup = 48;

std::unexpected<Error> lacks_a_part() {
  return std::unexpected(Error{ErrorCode::InvalidArgument, "the token lacks a part"});
}

}  // namespace

std::expected<Optimistic, Error> join_parts(std::span<const TokenPart> parts) {
  if (parts.empty() || parts.front().addition.snapshot == 0) return lacks_a_part();
  Optimistic work(parts.front().addition.snapshot);
  std::uint64_t previous = 0;
  for (const TokenPart& part : parts) {
    if (part.follows != std::exchange(previous, part.digest)) return lacks_a_part();
    if (auto added = work.extend(part.addition); !added) return std::unexpected(added.error());
  }
  return work;
}

bool KeptTransactions::keep(const std::string& user, TokenPosition at, OpenTransaction transaction) {
  const Key key{user, at.first};
  remove(key);
  transaction.work.forget_large_values();
  const std::size_t bytes = transaction.work.memory_bytes() + transaction.idempotency_key.size() +
                            transaction.ticket.groups.size() * kBytesPerGroup;
  if (kKeptBytesMax.is_exceeded_by(bytes)) return false;
  while (kKeptBytesMax.is_exceeded_by(bytes_ + bytes)) remove(Key(entries_.front().key));
  bytes_ += bytes;
  by_key_[key] = entries_.insert(entries_.end(), {key, at.last, bytes, std::move(transaction)});
  return true;
}

std::optional<OpenTransaction> KeptTransactions::take(const std::string& user, TokenPosition at,
                                                      std::span<const TokenPart> latest) {
  std::optional<Entry> entry = remove({user, at.first});
  if (!entry) return std::nullopt;
  for (const TokenPart& part : latest) {
    if (part.follows != entry->last_part) continue;
    if (!entry->transaction.work.extend(part.addition)) return std::nullopt;
    entry->last_part = part.digest;
    PAWL_SOMETIMES("transaction.kept-one-catches-up");
  }
  // After a lost response, what was kept has steps that the client's token lacks.
  if (entry->last_part != at.last) return std::nullopt;
  return std::move(entry->transaction);
}

std::optional<KeptTransactions::Entry> KeptTransactions::remove(const Key& key) {
  const auto found = by_key_.extract(key);
  if (found.empty()) return std::nullopt;
  Entry entry = std::move(*found.mapped());
  entries_.erase(found.mapped());
  bytes_ -= entry.bytes;
  return entry;
}

}  // namespace pawl::transactions
