#pragma once
// Blocks of neighbouring versions, as checkpoints store them. A database spends more
// on finding a place for a row than on the bytes of a small version.
//
//    key of the first version, 'a'    16 bytes: bit i, from the lowest of byte 0, is set if version i is gone
//    key of the first version, 'b'    the rows (row.h) of the versions, one behind the other
//
// No other row lies between the first and the last version of a block.

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/store/version.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

inline constexpr std::size_t kBlockVersionsMax = 128;
/// The revisions of a block differ by at most this.
inline constexpr std::uint64_t kBlockRevisionsMax = UINT32_MAX;

using RemovalMask = std::bitset<kBlockVersionsMax>;

struct BlockKey {
  enum class Part : char { Mask = 'a', Versions = 'b' };

  std::string_view space;
  store::Position first;
  Part part = Part::Versions;
};

/// The key of a version that has a row of its own.
std::string encode_version_key(std::string_view space, store::Position position);
std::string encode_block_key(const BlockKey& key);
/// None if the key belongs to no block.
std::optional<BlockKey> decode_block_key(std::string_view key);

std::string encode_mask(const RemovalMask& mask);
std::expected<RemovalMask, WireError> decode_mask(std::string_view bytes);

/// Appends what encode_row() gives for the version.
void append_version(std::string_view space, const store::Version& version, std::string& bytes);

struct BlockVersion {
  store::Position position;
  /// Points into the block.
  std::string_view row;
};

/// Includes the removed versions. Error: the block is corrupt.
std::expected<std::vector<BlockVersion>, WireError> split_block(store::Position first,
                                                                std::string_view block);

}  // namespace pawl::wire
