#pragma once
// Decides how a checkpoint stores versions. Runs of small ones become blocks (version_block.h). All others
// get rows of their own, so that an evicted value takes one point read.
//
// A removal rewrites only the block's mask, until a third of the block is gone. Then the block is rewritten,
// and its last few versions become rows.

#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/machine/store/version_changes.h"
#include "core/wire/block_directory.h"

namespace pawl::wire {

/// The rows of one group. The writes form an atomic batch and take effect in order; reads need not see them.
class RowBatch {
 public:
  virtual ~RowBatch() = default;
  virtual std::optional<std::string> get(std::string_view key) = 0;
  /// The first key that is not less than `key`.
  virtual std::optional<std::string> seek(std::string_view key) = 0;
  virtual void put(std::string_view key, std::string_view value) = 0;
  virtual void erase(std::string_view key) = 0;
};

/// Writes one batch.
class BlockWriter {
 public:
  BlockWriter(const BlockDirectory& directory, RowBatch& rows) : directory_(directory), rows_(rows) {}

  /// Once for each space, with normalized changes. Error: a block is missing or corrupt.
  std::expected<void, WireError> write(const store::VersionChanges& changes);
  /// For the directory, in this order, once the batch is committed.
  std::vector<BlockDirectory::Update> take_updates() { return std::move(updates_); }

 private:
  using Added = std::span<const store::VersionChanges::Added>;
  using Removed = std::span<const store::Position>;

  void add_between_blocks(Added added);
  std::expected<void, WireError> change_block(const BlockIndex& before, Added added, Removed removed);
  std::expected<void, WireError> rewrite_block(const BlockIndex& block, Added added);
  void add_to_run(const store::VersionChanges::Added& added);
  void add_to_run(BlockVersion version);
  void finish_run();

  const BlockDirectory& directory_;
  RowBatch& rows_;
  std::vector<BlockDirectory::Update> updates_;
  std::string space_;
  /// Versions with no other row between them. They point into run_bytes_.
  std::vector<BlockVersion> run_;
  std::string run_bytes_;
  std::string row_;
};

}  // namespace pawl::wire
