#include "sim/linux/disk/file_content.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/base/check.h"

namespace pawl::sim::external {

const FileContent::Block* FileContent::block_at(std::uint64_t offset) const {
  const auto chunk = chunks_.find(offset - offset % kChunkSize);
  return chunk == chunks_.end() ? nullptr : chunk->second->blocks[offset % kChunkSize / kBlockSize].get();
}

void FileContent::set_block(std::uint64_t offset, std::shared_ptr<const Block> block) {
  const auto place = chunks_.try_emplace(offset - offset % kChunkSize).first;
  std::shared_ptr<Chunk>& chunk = place->second;
  if (chunk.use_count() != 1) chunk = chunk ? std::make_shared<Chunk>(*chunk) : std::make_shared<Chunk>();
  std::shared_ptr<const Block>& own = chunk->blocks[offset % kChunkSize / kBlockSize];
  chunk->count = chunk->count + (block ? 1 : 0) - (own ? 1 : 0);
  own = std::move(block);
  if (chunk->count == 0) chunks_.erase(place);
}

std::uint64_t FileContent::data_end() const {
  if (chunks_.empty()) return 0;
  const auto& [offset, chunk] = *chunks_.rbegin();
  std::uint64_t count = kChunkBlocks;
  while (!chunk->blocks[count - 1]) --count;
  return offset + count * kBlockSize;
}

WrittenRanges FileContent::differences(const FileContent& other) const {
  static const Chunk no_blocks;
  WrittenRanges ranges;
  const auto compare = [&](std::uint64_t offset, const Chunk& a, const Chunk& b) {
    for (std::uint64_t i = 0; &a != &b && i < kChunkBlocks; ++i)
      if (a.blocks[i] != b.blocks[i] && (!a.blocks[i] || !b.blocks[i] ||
                                         std::memcmp(a.blocks[i].get(), b.blocks[i].get(), kBlockSize) != 0))
        ranges.add(offset + i * kBlockSize, offset + (i + 1) * kBlockSize);
  };
  for (const auto& [offset, chunk] : chunks_) {
    const auto theirs = other.chunks_.find(offset);
    compare(offset, *chunk, theirs == other.chunks_.end() ? no_blocks : *theirs->second);
  }
  for (const auto& [offset, chunk] : other.chunks_)
    if (!chunks_.contains(offset)) compare(offset, no_blocks, *chunk);
  return ranges;
}

std::string FileContent::read(std::uint64_t offset, std::uint64_t size) const {
  std::string bytes(offset < size_ ? std::min(size, size_ - offset) : 0, '\0');
  const std::uint64_t end = offset + bytes.size();
  for (std::uint64_t at = offset; at < end; at += kBlockSize - at % kBlockSize)
    if (const Block* const block = block_at(at - at % kBlockSize))
      std::copy_n(block->data() + at % kBlockSize, std::min(end - at, kBlockSize - at % kBlockSize),
                  bytes.data() + (at - offset));
  return bytes;
}

bool FileContent::operator==(const FileContent& other) const {
  return size_ == other.size_ && differences(other).is_empty();
}

void FileContent::resize(std::uint64_t size) {
  if (size < size_) {
    const std::uint64_t block_end = size + (kBlockSize - size % kBlockSize) % kBlockSize;
    chunks_.erase(chunks_.lower_bound(block_end), chunks_.end());
    for (std::uint64_t at = block_end; at % kChunkSize != 0 && at < size_; at += kBlockSize)
      if (block_at(at) != nullptr) set_block(at, nullptr);
    write(size, std::string(std::min(block_end, size_) - size, '\0'));
  }
  size_ = size;
}

void FileContent::write(std::uint64_t offset, std::string_view bytes) {
  PAWL_CHECK(offset + bytes.size() <= size_);
  static constexpr Block kZeros{};
  while (!bytes.empty()) {
    const std::uint64_t within = offset % kBlockSize;
    const std::string_view piece = bytes.substr(0, kBlockSize - within);
    const Block* const known = block_at(offset - within);
    const Block& before = known == nullptr ? kZeros : *known;
    if (std::string_view(before.data() + within, piece.size()) != piece) {
      auto block = std::make_shared<Block>(before);
      piece.copy(block->data() + within, piece.size());
      if (std::memcmp(block->data(), kZeros.data(), kBlockSize) == 0) block.reset();
      set_block(offset - within, std::move(block));
    }
    offset += piece.size();
    bytes.remove_prefix(piece.size());
  }
}

void FileContent::apply(const FileUpdate& update) {
  resize(std::min(size_, update.shortest));
  resize(update.size);
  for (const auto& [offset, bytes] : update.ranges) write(offset, bytes);
}

}  // namespace pawl::sim::external
