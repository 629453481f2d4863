#pragma once
// Finds in one or two looks under which number a name is kept; the order of many names needs twenty. It is an
// aid and never the authority: where it does not know it says so, and the order is asked. So names that were
// chosen to collide cost what the order costs, and no more. Nobody can walk over it: its own order decides
// nothing.

#include <algorithm>
#include <bit>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "core/base/digest.h"
#include "core/base/foresee.h"

namespace pawl::machine {

class NameIndex {
 public:
  /// No number: there is no such name.
  static constexpr std::uint32_t kNone = UINT32_MAX;

  static std::uint32_t hash_of(std::string_view name) {
    return static_cast<std::uint32_t>(Hasher{}.add(name).finish().low);
  }

  /// The number with this hash of which `is_it` says that the name is its own, or kNone. nullopt: only the
  /// order knows.
  template <class IsIt>
  std::optional<std::uint32_t> find(std::uint32_t hash, const IsIt& is_it) const {
    for (std::size_t look = 0; look < kLooks && !cells_.empty(); ++look) {
      const Cell& cell = cells_[(hash + look) & (cells_.size() - 1)];
      if (cell.number == kNone) return kNone;
      if (cell.hash == hash && cell.number != kErased && is_it(cell.number)) return cell.number;
    }
    return std::nullopt;
  }

  /// Asks the memory for where the name would stand, so that a find() soon after need not wait.
  void foresee(std::uint32_t hash) const {
    if (!cells_.empty()) pawl::foresee(&cells_[hash & (cells_.size() - 1)]);
  }
  /// The number that a find() will probably ask about; kNone: none.
  std::uint32_t guess(std::uint32_t hash) const {
    if (cells_.empty()) return kNone;
    const Cell& cell = cells_[hash & (cells_.size() - 1)];
    return cell.number < kErased ? cell.number : kNone;
  }

  /// Whether one more finds room. If not, clear() it for all that there are, and insert each anew.
  bool has_room() const { return 8 * (used_ + 1) <= 5 * cells_.size(); }
  void clear(std::size_t count) {
    cells_.assign(std::bit_ceil(std::max(kCellsLeast, 2 * count)), Cell{});
    used_ = 0;
  }

  /// A name that finds no empty cell near its own is left to the order: false.
  bool insert(std::uint32_t hash, std::uint32_t number) {
    for (std::size_t look = 0; look < kLooks; ++look) {
      Cell& cell = cells_[(hash + look) & (cells_.size() - 1)];
      if (cell.number != kNone) continue;
      cell = {hash, number};
      ++used_;
      return true;
    }
    return false;
  }

  void erase(std::uint32_t hash, std::uint32_t number) {
    for (std::size_t look = 0; look < kLooks && !cells_.empty(); ++look) {
      Cell& cell = cells_[(hash + look) & (cells_.size() - 1)];
      // What stands behind it must still be found.
      if (cell.number == number) cell.number = kErased;
    }
  }

 private:
  static constexpr std::uint32_t kErased = kNone - 1;
  static constexpr std::size_t kLooks = 16;
  static constexpr std::size_t kCellsLeast = 64;

  struct Cell {
    std::uint32_t hash = 0;
    std::uint32_t number = kNone;
  };

  std::vector<Cell> cells_;
  /// Cells that are not empty.
  std::size_t used_ = 0;
};

}  // namespace pawl::machine
