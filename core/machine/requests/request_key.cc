#include "core/machine/requests/request_key.h"

#include <algorithm>
#include <cstddef>

#include "core/base/digest.h"
#include "core/machine/sequences/eight_bytes.h"

namespace pawl::machine {
namespace {

constexpr std::string_view kForm = "tttttttt-tttt-7xxx-vxxx-xxxxxxxxxxxx";
constexpr std::uint64_t kNsPerMs = 1'000'000;
/// They turn version 7 into 8, and back.
constexpr std::uint64_t kPortVersionBits = 0xfU << 12U;

/// Four characters as one number, the first one lowest. Compilers make one load of it, but not of a loop.
std::uint32_t four_at(const char* text) {
  const auto byte = [&](int i) { return std::uint32_t{static_cast<unsigned char>(text[i])} << (8 * i); };
  return byte(0) | byte(1) | byte(2) | byte(3);
}

std::uint64_t eight_of(std::string_view key, std::size_t first, std::size_t second) {
  return four_at(key.data() + first) | std::uint64_t{four_at(key.data() + second)} << 32U;
}

/// The highest bit of each byte that is no hexadecimal digit.
std::uint64_t no_digits(std::uint64_t characters) {
  const std::uint64_t low = characters & ~kHighBits;
  // A byte of at most 127 that is added to 128 - n has its highest bit set if it is n or more.
  const auto is_at_least = [](std::uint64_t bytes, std::uint64_t n) {
    return bytes + kEachByte * (0x80 - n);
  };
  const std::uint64_t lower_case = low | kEachByte * 0x20;
  const std::uint64_t is_number = is_at_least(low, '0') & ~is_at_least(low, '9' + 1);
  const std::uint64_t is_letter = is_at_least(lower_case, 'a') & ~is_at_least(lower_case, 'f' + 1);
  return (characters | ~(is_number | is_letter)) & kHighBits;
}

/// What eight digits say, the lowest byte first.
std::uint64_t value_of(std::uint64_t digits) {
  const std::uint64_t is_letter = digits >> 6U & kEachByte;
  std::uint64_t value = (digits & kEachByte * 0x0f) + is_letter * 9;
  // Two digits become a byte, two bytes a word, two words the whole.
  value = (value << 4U | value >> 8U) & 0x00ff00ff00ff00ffU;
  value = (value << 8U | value >> 16U) & 0x0000ffff0000ffffU;
  return (value << 16U | value >> 32U) & 0xffffffffU;
}

/// The lowest bit of each byte that is a capital letter.
std::uint64_t capitals_of(std::uint64_t digits) { return digits >> 6U & ~(digits >> 5U) & kEachByte; }

/// Whether the bits that tell version and variant are those of a UUIDv7.
bool has_form(std::uint64_t high, std::uint64_t low) {
  return (high >> 12U & 0xf) == 7 && low >> 62U == 0b10;
}

std::optional<TimedKey> timed_key(std::string_view text, std::uint64_t scope) {
  if (text.size() != kForm.size() || text[14] != '7') return std::nullopt;
  if (text[8] != '-' || text[13] != '-' || text[18] != '-' || text[23] != '-') return std::nullopt;
  const std::uint64_t eights[] = {eight_of(text, 0, 4), eight_of(text, 9, 14), eight_of(text, 19, 24),
                                  eight_of(text, 28, 32)};
  if ((no_digits(eights[0]) | no_digits(eights[1]) | no_digits(eights[2]) | no_digits(eights[3])) != 0)
    return std::nullopt;
  Hasher capitals;
  std::uint64_t any_capital = 0;
  for (const std::uint64_t digits : eights) {
    capitals.add(capitals_of(digits));
    any_capital |= capitals_of(digits);
  }
  const TimedKey key{.high = value_of(eights[0]) << 32U | value_of(eights[1]),
                     .low = value_of(eights[2]) << 32U | value_of(eights[3]),
                     .scope = any_capital == 0 ? scope : capitals.add(scope).finish().low};
  if (!has_form(key.high, key.low)) return std::nullopt;
  return key;
}

}  // namespace

WallTime TimedKey::time() const {
  constexpr auto kLatest = static_cast<std::uint64_t>(INT64_MAX);
  const std::uint64_t ms = high >> 16U;
  return {ms > kLatest / kNsPerMs ? INT64_MAX : static_cast<std::int64_t>(ms * kNsPerMs)};
}

FreeFormKey free_form_key(std::string_view text, std::uint64_t scope) {
  const Digest digest = Hasher{}.add(scope).add(text).finish();
  return {digest.high, digest.low};
}

std::uint64_t scope_of(std::string_view root) { return Hasher{}.add(root).finish().low; }

bool is_port_key(std::string_view text) {
  return text.starts_with(kPortKeyMark) && timed_key(text.substr(1), 0).has_value();
}

RequestKey request_key(std::string_view root, std::string_view text) {
  const std::uint64_t scope = scope_of(root);
  const bool is_marked = text.starts_with(kPortKeyMark);
  if (auto timed = timed_key(text.substr(is_marked ? 1 : 0), scope)) {
    if (is_marked) timed->high ^= kPortVersionBits;
    return *timed;
  }
  return free_form_key(text, scope);
}

std::string_view root_of(std::string_view name) {
  const std::size_t open = name.find('{');
  const std::size_t close = open == std::string_view::npos ? open : name.find('}', open);
  if (close != std::string_view::npos && close > open + 1) return name.substr(open + 1, close - open - 1);
  const std::size_t slash = name.find('/');
  return slash == std::string_view::npos || slash == 0 ? name : name.substr(0, slash);
}

std::uint64_t number_of_root(std::string_view name) {
  return std::max<std::uint64_t>(Hasher{}.add(root_of(name)).finish().low >> (64 - kRootBits), 1);
}

std::optional<WallTime> time_of(const RequestKey& key) {
  const auto* timed = std::get_if<TimedKey>(&key);
  return timed == nullptr ? std::nullopt : std::optional(timed->time());
}

bool is_possible(const RequestKey& key) {
  const auto* timed = std::get_if<TimedKey>(&key);
  return timed == nullptr ||
         has_form(timed->high ^ (timed->is_from_port() ? kPortVersionBits : 0), timed->low);
}

}  // namespace pawl::machine
