#pragma once
// Turns the stored rows of a checkpoint into those of row.h: a block (version_block.h) gives one row for each
// version that it still has. Snapshots and backups therefore contain no blocks.

#include <expected>
#include <functional>
#include <string>
#include <string_view>

#include "core/wire/block_directory.h"

namespace pawl::wire {

class BlockReader {
 public:
  using Visit = std::function<void(std::string_view key, std::string_view value)>;

  /// Takes the rows in the order of their keys. Blocks are added to `directory`, if there is one.
  /// Error: a block is corrupt.
  std::expected<void, WireError> read(std::string_view key, std::string_view value, const auto& visit,
                                      BlockDirectory* directory = nullptr) {
    if (const auto block = decode_block_key(key))
      return read_part(*block, value, std::cref(visit), directory);
    visit(key, value);
    return {};
  }
  /// After the last row. Error: a mask had no block.
  std::expected<void, WireError> finish() const;

 private:
  std::expected<void, WireError> read_part(const BlockKey& key, std::string_view value, const Visit& visit,
                                           BlockDirectory* directory);

  /// The key of the block that mask_ belongs to; empty if there is no mask.
  std::string masked_;
  RemovalMask mask_;
};

}  // namespace pawl::wire
