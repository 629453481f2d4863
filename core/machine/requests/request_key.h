#pragma once
// Idempotency keys as they are kept. A key belongs to the root that it was used on, of which a hash is kept:
// as with what the request asked for, only whoever looks for two names of one hash finds them, and harms
// nobody else. One that has the form of a UUIDv7 tells its time, and is a number of 128 bits; any other text
// is a free-form key, and a hash of as many.

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <variant>

#include "core/base/time.h"

namespace pawl::machine {

/// A UUIDv7 (RFC 9562 5.7). Keys are in the order of their times. A port's key has the version 8.
struct TimedKey {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  /// Of the root, and of which digits are capitals, if any are.
  std::uint64_t scope = 0;
  auto operator<=>(const TimedKey&) const = default;

  /// The first 48 bits are milliseconds since 1970. Times beyond WallTime (after the year 2262) give its
  /// largest value.
  WallTime time() const;
  bool is_from_port() const { return (high >> 12U & 0xfU) == 8; }
};

/// A port that retries a write by itself puts this before a UUIDv7. Such a key is
/// remembered only for a short time. No other valid key has a control character.
inline constexpr char kPortKeyMark = '\x01';
bool is_port_key(std::string_view text);

/// A hash of its text and its root.
struct FreeFormKey {
  std::uint64_t high = 0;
  std::uint64_t low = 0;
  auto operator<=>(const FreeFormKey&) const = default;
};

using RequestKey = std::variant<TimedKey, FreeFormKey>;

/// The hash of a root.
std::uint64_t scope_of(std::string_view root);

/// `scope`: the hash of a root.
FreeFormKey free_form_key(std::string_view text, std::uint64_t scope);

/// `text` as it is kept when it was used on `root`. A UUIDv7 has 8-4-4-4-12 hexadecimal digits of either
/// case, version 7 and variant 10. The same digits in another case are another key, as they always were.
RequestKey request_key(std::string_view root, std::string_view text);

/// What a name belongs to where one user must not crowd out others: what it has in {braces}, by Redis's rule;
/// else what stands before its first '/', unless that is its first byte; else all of it.
std::string_view root_of(std::string_view name);
inline bool is_root(std::string_view name) { return root_of(name).size() == name.size(); }

/// Roots are counted by numbers below this one; a few of many roots share a number. Nobody has 0: it stands
/// for all that versions before this one remembered, for they did not say.
inline constexpr std::uint64_t kRoots = 1024;
inline constexpr std::uint64_t kUnknownRoot = 0;
std::uint64_t number_of_root(std::string_view name);

/// Fingerprints of remembered requests have the number of their root in the highest bits.
inline constexpr int kRootBits = 10;
constexpr std::uint64_t with_root(std::uint64_t fingerprint, std::uint64_t root) {
  return fingerprint << kRootBits >> kRootBits | root << (64 - kRootBits);
}
constexpr std::uint64_t root_in(std::uint64_t fingerprint) { return fingerprint >> (64 - kRootBits); }
/// All ports' keys count under this root, so they expire without the clients' keys.
inline constexpr std::uint64_t kPortRoot = kRoots;
/// The root whose room a record takes, and whose expiry applies to its key.
inline std::uint64_t counted_root(const RequestKey& key, std::uint64_t fingerprint) {
  const auto* timed = std::get_if<TimedKey>(&key);
  return timed != nullptr && timed->is_from_port() ? kPortRoot : root_in(fingerprint);
}
/// Whether two requests are the same, whatever their names.
constexpr bool is_same_request(std::uint64_t a, std::uint64_t b) { return (a ^ b) << kRootBits == 0; }

/// The time that the key tells; none: it is a free-form one.
std::optional<WallTime> time_of(const RequestKey& key);

/// Whether request_key() can have made it: numbers may come from other nodes.
bool is_possible(const RequestKey& key);

}  // namespace pawl::machine
