#pragma once
// A token in parts: each call adds only its own reads and writes. A node keeps a large transaction between
// two calls, so that the client need not send the earlier parts. That is only a cache: the client still has
// the whole token, sends it to a node that lacks the transaction, and always commits with it.

#include <cstddef>
#include <cstdint>
#include <expected>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "core/transactions/interactive.h"

namespace pawl::transactions {

struct TokenPart {
  /// Identifies this part and, through `follows`, all before it.
  std::uint64_t digest = 0;
  /// The digest of the previous part; 0 in the first.
  std::uint64_t follows = 0;
  /// Only the first has the snapshot.
  Optimistic::State addition{};
};

/// The digests of a token's first and last part.
struct TokenPosition {
  std::uint64_t first = 0;
  std::uint64_t last = 0;
};

/// The work of a whole token, which may come from a client.
std::expected<Optimistic, Error> join_parts(std::span<const TokenPart> parts);

class KeptTransactions {
 public:
  /// Drops those that were kept longest if it needs the room. False if this one is too large.
  bool keep(const std::string& user, TokenPosition at, OpenTransaction transaction);
  /// Removes the transaction, and returns it as it is at that position. `latest` are the token's last parts,
  /// of which other nodes may have made some. None if they do not lead there from what was kept.
  std::optional<OpenTransaction> take(const std::string& user, TokenPosition at,
                                      std::span<const TokenPart> latest);
  void drop(const std::string& user, TokenPosition at) { remove({user, at.first}); }

 private:
  using Key = std::pair<std::string, std::uint64_t>;
  struct Entry {
    Key key;
    std::uint64_t last_part = 0;
    std::size_t bytes = 0;
    OpenTransaction transaction;
  };

  std::optional<Entry> remove(const Key& key);

  /// The oldest first.
  std::list<Entry> entries_;
  std::map<Key, std::list<Entry>::iterator> by_key_;
  std::size_t bytes_ = 0;
};

}  // namespace pawl::transactions
