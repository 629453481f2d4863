#include "core/wire/block_reader.h"

#include <utility>

namespace pawl::wire {

std::expected<void, WireError> BlockReader::finish() const {
  if (!masked_.empty()) return wrong("version block: a mask has no block");
  return {};
}

std::expected<void, WireError> BlockReader::read_part(const BlockKey& key, std::string_view value,
                                                      const Visit& visit, BlockDirectory* directory) {
  std::string block_key = encode_block_key({key.space, key.first});
  if (key.part == BlockKey::Part::Versions && masked_ == block_key) masked_.clear();
  if (auto finished = finish(); !finished) return finished;
  if (key.part == BlockKey::Part::Mask) {
    const auto mask = decode_mask(value);
    if (!mask) return std::unexpected(mask.error());
    mask_ = *mask;
    masked_ = std::move(block_key);
    return {};
  }
  const RemovalMask removed = std::exchange(mask_, {});
  const auto versions = split_block(key.first, value);
  if (!versions) return std::unexpected(versions.error());
  if ((removed >> versions->size()).any()) return wrong("version block: the mask is longer than the block");
  for (std::size_t at = 0; at < versions->size(); ++at)
    if (!removed[at]) visit(encode_version_key(key.space, (*versions)[at].position), (*versions)[at].row);
  if (directory != nullptr)
    directory->apply({std::string(key.space), key.first, BlockIndex(*versions, removed)});
  return {};
}

}  // namespace pawl::wire
