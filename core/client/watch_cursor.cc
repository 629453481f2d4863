#include "core/client/watch_cursor.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/base/groups.h"

namespace pawl::client {
namespace {

constexpr char kCursorVersion = 'w';
/// Followed by the cluster, and by a cursor of the other kind whose scope includes that.
constexpr char kClusterCursorVersion = 'x';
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

/// Each has two numbers, and the checksum follows them.
std::size_t position_count(std::string_view text) {
  const auto ends_a_number = [](char digit) { return kCursorDigits.find(digit) < kCursorBase; };
  return static_cast<std::size_t>(std::ranges::count_if(text, ends_a_number)) / 2;
}

std::uint64_t short_hash(std::uint64_t cluster) { return cluster >> 24U; }

std::string cluster_prefix(std::uint64_t cluster) {
  std::string text(1, kClusterCursorVersion);
  append_cursor_number(cluster, text);
  return text;
}

std::uint64_t scope_in(std::uint64_t cluster, std::uint64_t scope) {
  return Hasher{}.add(cluster).add(scope).finish().low;
}

/// For a cursor that does not name its cluster. One position can mean any number of groups.
bool fits_another_group_count(const WatchSpec& spec, std::string_view text) {
  const std::size_t count = position_count(text);
  if (count == 0 || !text.starts_with(kCursorVersion)) return false;
  for (std::uint64_t groups = count; groups <= (count == 1 ? kGroupsMax : count); ++groups)
    if (decode_cursor(cursor_scope(spec, groups), count, text)) return true;
  return false;
}

std::unexpected<Error> malformed_cursor() {
  return std::unexpected(
      Error{ErrorCode::InvalidArgument, "the cursor is malformed, or belongs to a watch on other keys"});
}

std::unexpected<Error> foreign_cursor() {
  return std::unexpected(Error{ErrorCode::Compacted,
                               "the cursor belongs to another cluster, or to this one before a restore or "
                               "recovery; scan the keys again"});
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

std::string CursorFormat::write(Scope scope, std::span<const EventPosition> positions) const {
  return cluster_prefix(short_hash(cluster)) +
         encode_cursor(scope_in(short_hash(cluster), scope.hash), positions);
}

std::expected<std::vector<EventPosition>, Error> CursorFormat::read(const WatchSpec& spec,
                                                                    std::string_view text) const {
  const std::size_t count = watched_groups(spec, groups).size();
  if (!text.starts_with(kClusterCursorVersion)) {
    if (auto positions = decode_cursor(cursor_scope(spec, groups), count, text)) return *std::move(positions);
    return fits_another_group_count(spec, text) ? foreign_cursor() : malformed_cursor();
  }
  std::string_view rest = text.substr(1);
  const std::optional<std::uint64_t> owner = take_cursor_number(rest);
  if (!owner || !text.starts_with(cluster_prefix(*owner))) return malformed_cursor();
  auto positions = decode_cursor(scope_in(*owner, cursor_scope(spec, 0)), position_count(rest), rest);
  if (positions && *owner != short_hash(cluster)) return foreign_cursor();
  if (!positions || positions->size() != count) return malformed_cursor();
  return *std::move(positions);
}

}  // namespace pawl::client
