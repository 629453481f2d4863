#include "core/client/watch_cursor.h"

#include "core/base/digest.h"

namespace pawl::client {
namespace {

constexpr char kCursorVersion = 'w';
/// Each digit holds five bits of a number, lowest first. The sixth bit says that more digits follow.
constexpr std::string_view kCursorDigits = "0123456789abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ-_";
constexpr std::uint64_t kCursorBase = 32;

void append_cursor_number(std::uint64_t number, std::string& text) {
  for (; number >= kCursorBase; number /= kCursorBase)
    text += kCursorDigits[kCursorBase + number % kCursorBase];
  text += kCursorDigits[number];
}

std::optional<std::uint64_t> take_cursor_number(std::string_view& text) {
  std::uint64_t number = 0;
  for (unsigned shift = 0; shift < 64 && !text.empty(); shift += 5) {
    const std::size_t digit = kCursorDigits.find(text.front());
    if (digit == std::string_view::npos) break;
    text.remove_prefix(1);
    number |= (digit % kCursorBase) << shift;
    if (digit < kCursorBase) return number;
  }
  return std::nullopt;
}

}  // namespace

std::string encode_cursor(std::uint64_t scope, std::span<const EventPosition> positions) {
  std::string text(1, kCursorVersion);
  std::uint64_t previous = 0;
  for (const EventPosition& position : positions) {
    // The revisions of different groups are timestamps, which share their high bits.
    append_cursor_number(position.revision ^ previous, text);
    append_cursor_number(position.ordinal, text);
    previous = position.revision;
  }
  append_cursor_number(Hasher{}.add(scope).add(text).finish().low >> 24U, text);
  return text;
}

std::optional<std::vector<EventPosition>> decode_cursor(std::uint64_t scope, std::size_t count,
                                                        std::string_view text) {
  if (!text.starts_with(kCursorVersion)) return std::nullopt;
  std::string_view rest = text.substr(1);
  std::vector<EventPosition> positions;
  std::uint64_t revision = 0;
  while (positions.size() < count) {
    const auto difference = take_cursor_number(rest);
    const auto ordinal = take_cursor_number(rest);
    if (!difference || !ordinal) return std::nullopt;
    revision ^= *difference;
    if (revision == 0) return std::nullopt;
    positions.push_back({revision, static_cast<std::uint32_t>(*ordinal)});
  }
  if (encode_cursor(scope, positions) != text) return std::nullopt;
  return positions;
}

}  // namespace pawl::client
