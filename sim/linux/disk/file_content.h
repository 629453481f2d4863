#pragma once
// The bytes of a durable file, and a change to them. Zeros take no memory. Copies share their blocks, and are
// compared at the cost of their differences.

#include <array>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "sim/linux/disk/written_ranges.h"

namespace pawl::sim::external {

/// What a file has gone through since some moment.
struct FileUpdate {
  /// The least size that it had meanwhile. The old bytes beyond it are gone.
  std::uint64_t shortest = UINT64_MAX;
  std::uint64_t size = 0;
  /// By offset, what the written ranges hold now. They lie below `size` and do not overlap.
  std::map<std::uint64_t, std::string> ranges{};
};

class FileContent {
 public:
  static constexpr std::uint64_t kBlockSize = 4096;
  using Block = std::array<char, kBlockSize>;

  std::uint64_t size() const { return size_; }
  /// Of the block that begins at this offset. Null if all its bytes are zero, as those beyond size() are.
  const Block* block_at(std::uint64_t offset) const;
  /// Where the last block ends that is not null; 0 if there is none.
  std::uint64_t data_end() const;
  /// The blocks in which the two differ. Those of an empty file give the blocks that are not null.
  WrittenRanges differences(const FileContent& other) const;
  /// Ends early at the end of the file.
  std::string read(std::uint64_t offset, std::uint64_t size) const;
  bool operator==(const FileContent& other) const;

  void resize(std::uint64_t size);
  /// The bytes must lie within the file.
  void write(std::uint64_t offset, std::string_view bytes);
  void apply(const FileUpdate& update);
  /// As block_at() gives it.
  void set_block(std::uint64_t offset, std::shared_ptr<const Block> block);

 private:
  static constexpr std::uint64_t kChunkBlocks = 256;
  static constexpr std::uint64_t kChunkSize = kChunkBlocks * kBlockSize;
  struct Chunk {
    std::array<std::shared_ptr<const Block>, kChunkBlocks> blocks;
    /// Of those that are not null; never 0.
    std::size_t count = 0;
  };

  std::uint64_t size_ = 0;
  /// By offset. One that a copy shares never changes.
  std::map<std::uint64_t, std::shared_ptr<Chunk>> chunks_;
};

}  // namespace pawl::sim::external
