#pragma once
// What one group knows about the ranges of a space. Every group knows which keys it owns. The space's home
// group also knows the owners of all others, which makes its table the directory.
//
// The records are keys of a hidden space, so they have a history and are stored and backed up like any key.

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "core/machine/store/key_table.h"

namespace pawl::ranges {

/// The defaults describe a space that was never split, as its home group sees it.
struct Range {
  /// Empty for the last range.
  std::string end{};
  /// None: the home group.
  std::optional<std::uint32_t> owner{};
  std::optional<std::uint32_t> moving_to{};
  /// The timestamp and the source of the last move.
  std::uint64_t moved_at = 0;
  std::uint32_t moved_from = 0;
  bool is_own = true;
  /// This group is the home group.
  bool is_home = true;
  /// `end` marks only how far a move has come.
  bool has_temporary_end = false;
};

class RangeTable {
 public:
  RangeTable(const store::KeyTable& keys, std::string_view space);

  /// The ranges that overlap `keys` as of a timestamp that is not compacted, in order. There is at least one.
  std::vector<Range> overlapping(const store::KeyRange& keys, std::uint64_t timestamp = UINT64_MAX) const;
  bool owns(const store::KeyRange& keys, std::uint64_t timestamp = UINT64_MAX) const;
  /// Whether this group has owned none of the keys from that timestamp on.
  bool is_foreign_since(const store::KeyRange& keys, std::uint64_t timestamp) const;
  /// The timestamp of the last move of any of the keys; 0 if there was none.
  std::uint64_t last_move(const store::KeyRange& keys) const;
  /// The first range that moved to this group at or after the timestamp.
  std::optional<Range> next_arrival(std::uint64_t timestamp) const;
  /// Without sizes.
  std::vector<store::RangeInfo> directory(std::uint64_t timestamp = UINT64_MAX) const;
  const commit::SpaceHead& head() const { return records_.head(); }
  bool is_empty() const { return records_.key_count() == 0; }

 private:
  const store::Space& records_;
};

/// Changes a RangeTable at one timestamp.
struct RangeEditor {
  store::KeyTable& keys;
  const std::string& space;
  std::uint64_t timestamp;

  /// Valid until the next change.
  RangeTable table() const { return {keys, space}; }
  Range containing(const std::string& key) const;
  std::optional<Range> ending_at(const std::string& key) const;
  void put(const Range& range) const;
  /// Makes a range end at `key`, unless one does or the key is empty.
  void cut(const std::string& key, bool is_temporary) const;
  /// Merges the range that ends at `key` into the next one. False if their owners or destinations differ.
  bool merge_at(const std::string& key) const;
};

}  // namespace pawl::ranges
