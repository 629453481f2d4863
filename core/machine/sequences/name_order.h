#pragma once
// Numbers in the order of the names that they stand for. They lie in blocks, and the blocks in a row: a name
// that comes or goes moves one block at most.
//
// Names lie far apart in memory, and to look at twenty of them is what a new one costs. Those of one block
// begin alike, so each number has beside it a *sign*: the first four bytes in which they differ. Most names
// find their place by these.

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <span>
#include <string_view>
#include <vector>

#include "core/base/foresee.h"
#include "core/machine/sequences/short_text.h"

namespace pawl::machine {

/// `name_of` gives the name of a number; it is the same as long as the number is in the order.
class NameOrder {
 public:
  struct Place {
    std::size_t block = 0;
    std::size_t at = 0;
    bool operator==(const Place&) const = default;
  };

  /// The first name that is not before this one.
  template <class NameOf>
  Place lower_bound(std::string_view name, const NameOf& name_of) const {
    const auto block =
        std::ranges::partition_point(blocks_, [&](const Block& it) { return it.last.view() < name; });
    if (block == blocks_.end()) return end();
    const auto number = static_cast<std::size_t>(block - blocks_.begin());
    const std::vector<Entry>& entries = block->entries;
    const auto is_before = [&](const Entry& entry) { return name_of(entry.number) < name; };
    // It is not behind the last one; so it begins as they all do, or lies before them.
    if (!name.starts_with(block->last.view().substr(0, block->alike))) return {number, 0};
    // One wait for the memory instead of one at each step of the search; an insertion moves half of them
    // anyway.
    for (std::size_t at = 0; at < entries.size(); at += kEntriesInLine) foresee(&entries[at]);
    const auto same = std::ranges::equal_range(entries, sign_of(name, block->alike), {}, &Entry::sign);
    return {number,
            static_cast<std::size_t>(std::ranges::partition_point(same, is_before) - entries.begin())};
  }
  Place begin() const { return {}; }
  Place end() const { return {blocks_.size(), 0}; }
  Place after(Place place) const {
    return place.at + 1 < blocks_[place.block].entries.size() ? Place{place.block, place.at + 1}
                                                              : Place{place.block + 1, 0};
  }
  /// How many names lie from `first` up to `last`, which is not before it.
  std::size_t distance(Place first, Place last) const {
    std::size_t count = last.at;
    for (std::size_t block = first.block; block < last.block; ++block) count += blocks_[block].entries.size();
    return count - first.at;
  }
  std::uint32_t operator[](Place place) const { return blocks_[place.block].entries[place.at].number; }

  /// Before what stands at `place`, which lower_bound gave for its name.
  template <class NameOf>
  void insert(Place place, std::uint32_t number, const NameOf& name_of) {
    if (place == end()) {
      // Names that come in their order fill one block after another.
      if (blocks_.empty() || blocks_.back().entries.size() == kBlockMax) blocks_.emplace_back();
      place = {blocks_.size() - 1, blocks_.back().entries.size()};
    } else if (blocks_[place.block].entries.size() == kBlockMax) {
      place = split(place, name_of);
    }
    Block& block = blocks_[place.block];
    const bool is_inside = place.at > 0 && place.at < block.entries.size();
    block.entries.insert(block.entries.begin() + static_cast<std::ptrdiff_t>(place.at),
                         {sign_of(name_of(number), block.alike), number});
    if (!is_inside) sign(block, name_of);
  }

  /// How many append() should get at once: the names that come later find room, and split nothing.
  static constexpr std::size_t kAtOnce = 192;
  /// From one to kAtOnce that are in their order, and behind all that are there.
  template <class NameOf>
  void append(std::span<const std::uint32_t> numbers, const NameOf& name_of) {
    Block& block = blocks_.emplace_back();
    if (numbers.size() == kAtOnce) block.entries.reserve(kBlockMax);
    for (const std::uint32_t number : numbers) block.entries.push_back({sign_of(name_of(number), 0), number});
    sign(block, name_of);
  }
  /// All of it is behind all that are here.
  void append(NameOrder later) { std::ranges::move(later.blocks_, std::back_inserter(blocks_)); }

  template <class NameOf>
  void erase(Place place, const NameOf& name_of) {
    Block& block = blocks_[place.block];
    block.entries.erase(block.entries.begin() + static_cast<std::ptrdiff_t>(place.at));
    if (block.entries.empty()) {
      blocks_.erase(blocks_.begin() + static_cast<std::ptrdiff_t>(place.block));
    } else if (place.at == block.entries.size()) {
      block.last = ShortText(name_of(block.entries.back().number));
    }
  }

 private:
  struct Entry {
    std::uint32_t sign;
    std::uint32_t number;
  };
  struct Block {
    /// So many bytes at least their names have in common at the beginning.
    std::size_t alike = 0;
    std::vector<Entry> entries;
    ShortText last;
  };
  static constexpr std::size_t kBlockMax = 256;
  static constexpr std::size_t kEntriesInLine = 64 / sizeof(Entry);

  /// Four bytes from there on as a number that is in their order; what is not there counts as zeros.
  static std::uint32_t sign_of(std::string_view name, std::size_t from) {
    std::uint32_t sign = 0;
    for (std::size_t at = from; at < from + 4; ++at)
      sign = sign << 8U | (at < name.size() ? static_cast<unsigned char>(name[at]) : 0U);
    return sign;
  }

  /// The first and the last name tell what all have in common.
  template <class NameOf>
  static void sign(Block& block, const NameOf& name_of) {
    const std::string_view first = name_of(block.entries.front().number);
    const std::string_view last = name_of(block.entries.back().number);
    if (block.last.view() != last) block.last = ShortText(last);
    const auto alike = static_cast<std::size_t>(std::ranges::mismatch(first, last).in1 - first.begin());
    // Signs that begin earlier are right, too; they only say less.
    if (alike == block.alike) return;
    block.alike = alike;
    for (Entry& entry : block.entries) entry.sign = sign_of(name_of(entry.number), alike);
  }

  /// Where `place` is when its block has become two.
  template <class NameOf>
  Place split(Place place, const NameOf& name_of) {
    constexpr std::size_t kHalf = kBlockMax / 2;
    Block upper;
    Block& lower = blocks_[place.block];
    upper.alike = lower.alike;
    upper.entries.assign(lower.entries.begin() + kHalf, lower.entries.end());
    lower.entries.resize(kHalf);
    sign(lower, name_of);
    sign(upper, name_of);
    blocks_.insert(blocks_.begin() + static_cast<std::ptrdiff_t>(place.block) + 1, std::move(upper));
    return place.at <= kHalf ? place : Place{place.block + 1, place.at - kHalf};
  }

  std::vector<Block> blocks_;
};

}  // namespace pawl::machine
