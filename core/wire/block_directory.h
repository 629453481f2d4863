#pragma once
// Which versions the blocks of one group hold (version_block.h). Removals scatter over old blocks; with this
// in memory they need no read.

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/wire/version_block.h"

namespace pawl::wire {

/// Cheap to copy.
class BlockIndex {
 public:
  /// `versions` are those of a valid block.
  explicit BlockIndex(std::span<const BlockVersion> versions, RemovalMask removed = {});

  store::Position first() const { return first_; }
  store::Position last() const { return last_; }
  /// Includes the removed versions.
  std::size_t size() const { return offsets_->size(); }
  const RemovalMask& removed() const { return removed_; }
  /// The block must hold this version.
  void remove(store::Position position);

 private:
  std::uint64_t offset_of(store::Position position) const;

  store::Position first_;
  store::Position last_;
  std::shared_ptr<const std::vector<std::uint64_t>> offsets_;
  RemovalMask removed_;
};

class BlockDirectory {
 public:
  /// By first position.
  using Blocks = std::map<store::Position, BlockIndex>;
  struct Update {
    std::string space;
    store::Position first;
    /// None if the block is gone.
    std::optional<BlockIndex> block;
  };

  const Blocks& of(std::string_view space) const;
  bool empty() const { return spaces_.empty(); }
  void apply(Update update);

 private:
  std::map<std::string, Blocks, std::less<>> spaces_;
};

}  // namespace pawl::wire
