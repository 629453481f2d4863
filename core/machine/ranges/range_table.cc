#include "core/machine/ranges/range_table.h"

#include <algorithm>
#include <array>
#include <utility>

#include "core/base/check.h"

namespace pawl::ranges {
namespace {

using RecordWords = std::array<std::uint64_t, 5>;

std::string record_space(std::string_view space) {
  return std::string(space).append(store::kRangeTableSuffix);
}

/// Records are keyed by their end, so that the first one after a key contains it.
std::string record_key(const std::string& end) { return end.empty() ? "1" : "0" + end; }

/// These bytes are stored: five little-endian words.
Bytes encode_record(const Range& range) {
  const auto word = [](std::optional<std::uint32_t> group) { return group ? std::uint64_t{*group} + 1 : 0; };
  const std::uint64_t flags =
      (range.is_own ? 1U : 0U) | (range.is_home ? 2U : 0U) | (range.has_temporary_end ? 4U : 0U);
  std::string bytes;
  for (const std::uint64_t it :
       RecordWords{word(range.owner), word(range.moving_to), range.moved_at, range.moved_from, flags})
    for (unsigned shift = 0; shift < 64; shift += 8) bytes.push_back(static_cast<char>(it >> shift));
  return Bytes(bytes);
}

Range decode_record(const store::Version& version) {
  RecordWords words{};
  const std::string_view bytes = version.stored_size() == sizeof words ? version.view() : "";
  for (std::size_t at = 0; at < bytes.size(); ++at)
    words[at / 8] |= std::uint64_t{static_cast<unsigned char>(bytes[at])} << (at % 8 * 8);
  const auto group = [](std::uint64_t word) {
    return word == 0 ? std::nullopt : std::optional(static_cast<std::uint32_t>(word - 1));
  };
  return {.end = std::string(version.key().substr(1)),
          .owner = group(words[0]),
          .moving_to = group(words[1]),
          .moved_at = words[2],
          .moved_from = static_cast<std::uint32_t>(words[3]),
          .is_own = (words[4] & 1U) != 0,
          .is_home = (words[4] & 2U) != 0,
          .has_temporary_end = (words[4] & 4U) != 0};
}

}  // namespace

RangeTable::RangeTable(const store::KeyTable& keys, std::string_view space)
    : records_(keys.space(record_space(space))) {}

std::vector<Range> RangeTable::overlapping(const store::KeyRange& keys, std::uint64_t timestamp) const {
  std::vector<Range> found;
  records_.for_each({"0" + keys.start + '\0', ""}, [&](const store::VersionPtr& newest) {
    const store::Version* version = records_.at_revision(newest.get(), timestamp);
    if (version == nullptr) return true;
    found.push_back(decode_record(*version));
    return keys.end.empty() || found.back().end < keys.end;
  });
  if (!found.empty()) return found;
  // Requests go to a group without records only if it is the home group.
  const store::Version* last = records_.newest(record_key(""));
  const bool is_home = last == nullptr || decode_record(*last).is_home;
  return {{.is_own = is_home, .is_home = is_home}};
}

bool RangeTable::owns(const store::KeyRange& keys, std::uint64_t timestamp) const {
  return std::ranges::all_of(overlapping(keys, timestamp), &Range::is_own);
}

bool RangeTable::is_foreign_since(const store::KeyRange& keys, std::uint64_t timestamp) const {
  return std::ranges::none_of(overlapping(keys), &Range::is_own) && last_move(keys) < timestamp;
}

std::uint64_t RangeTable::last_move(const store::KeyRange& keys) const {
  return std::ranges::max(overlapping(keys), {}, &Range::moved_at).moved_at;
}

std::optional<Range> RangeTable::next_arrival(std::uint64_t timestamp) const {
  for (auto it = records_.history_from({timestamp, 0}); it != records_.history().end(); ++it) {
    Range range = decode_record(*it->current);
    if (range.is_own && range.moved_at == it->current->timestamp) return range;
  }
  return std::nullopt;
}

std::vector<store::RangeInfo> RangeTable::directory(std::uint64_t timestamp) const {
  std::vector<store::RangeInfo> listed;
  std::string start;
  for (const Range& range : overlapping({}, timestamp))
    listed.push_back({std::exchange(start, range.end), range.end, range.owner, range.moving_to});
  return listed;
}

Range RangeEditor::containing(const std::string& key) const {
  return table().overlapping({key, key + '\0'}).front();
}

std::optional<Range> RangeEditor::ending_at(const std::string& key) const {
  const store::Version* version = key.empty() ? nullptr : keys.find(record_space(space), record_key(key));
  return version == nullptr ? std::nullopt : std::optional(decode_record(*version));
}

void RangeEditor::put(const Range& range) const {
  keys.put(record_space(space),
           {.key = record_key(range.end), .value = encode_record(range), .timestamp = timestamp});
}

void RangeEditor::cut(const std::string& key, bool is_temporary) const {
  if (key.empty() || ending_at(key)) return;
  Range lower = containing(key);
  if (table().is_empty()) put(lower);
  lower.end = key;
  lower.has_temporary_end = is_temporary;
  put(lower);
}

bool RangeEditor::merge_at(const std::string& key) const {
  PAWL_CHECK(ending_at(key).has_value());
  const Range lower = *ending_at(key);
  Range upper = containing(key);
  const bool has_one_owner = lower.is_own ? upper.is_own : !upper.is_own && lower.owner == upper.owner;
  if (!has_one_owner || lower.moving_to != upper.moving_to) return false;
  if (lower.moved_at > upper.moved_at) {
    upper.moved_at = lower.moved_at;
    put(upper);
  }
  keys.erase(record_space(space), record_key(key), timestamp);
  return true;
}

}  // namespace pawl::ranges
