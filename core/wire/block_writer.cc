#include "core/wire/block_writer.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"
#include "core/base/foresee.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/store/cold_value.h"

namespace pawl::wire {
namespace {

const tunable::Limit kVersionsPerBlock({"limit.versions-per-block", kBlockVersionsMax, 2, 8});
/// Bounds a block, and the space that its removed versions can take beside the live ones.
constexpr std::size_t kBlockRowBytesMax = 512;

std::size_t block_versions_min() { return std::max<std::size_t>(2, kVersionsPerBlock.value() / 16); }

store::Position position_of(store::Position position) { return position; }
store::Position position_of(const store::VersionChanges::Added& added) { return added.position; }

/// Splits off the leading elements whose positions satisfy `is_taken`.
template <class T>
std::span<const T> take_while(std::span<const T>& all, const auto& is_taken) {
  const auto end = std::ranges::find_if_not(all, [&](const T& it) { return is_taken(position_of(it)); });
  const std::span<const T> taken(all.begin(), end);
  all = all.subspan(taken.size());
  return taken;
}

}  // namespace

std::expected<void, WireError> BlockWriter::write(const store::VersionChanges& changes) {
  space_ = changes.space;
  const BlockDirectory::Blocks& blocks = directory_.of(space_);
  Added added = changes.added;
  Removed removed = changes.removed;
  while (!added.empty() || !removed.empty()) {
    const bool is_addition_next =
        removed.empty() || (!added.empty() && added.front().position < removed.front());
    const store::Position next = is_addition_next ? added.front().position : removed.front();
    const auto later = blocks.upper_bound(next);
    if (later != blocks.begin() && next <= std::prev(later)->second.last()) {
      const BlockIndex& block = std::prev(later)->second;
      const auto is_inside = [&](store::Position it) { return it <= block.last(); };
      if (auto changed = change_block(block, take_while(added, is_inside), take_while(removed, is_inside));
          !changed)
        return changed;
    } else {
      const auto is_before = [&](store::Position it) { return later == blocks.end() || it < later->first; };
      for (const store::Position it : take_while(removed, is_before))
        rows_.erase(encode_version_key(space_, it));
      add_between_blocks(take_while(added, is_before));
    }
  }
  return {};
}

void BlockWriter::add_between_blocks(Added added) {
  constexpr std::size_t kPrefetchDistance = 8;
  while (!added.empty()) {
    std::size_t count = added.size();
    // A transaction across groups can commit below versions that are already stored.
    if (count >= block_versions_min()) {
      if (const auto stored = rows_.seek(encode_version_key(space_, added.front().position))) {
        const auto is_before = [&](const auto& it) {
          return encode_version_key(space_, it.position) < *stored;
        };
        count = static_cast<std::size_t>(std::ranges::partition_point(added, is_before) - added.begin());
        // A version that lends its value is stored again, and its erased row may still be found.
        PAWL_CHECK(count > 0 || added.front().version->borrowed_size() != 0);
        count = std::max<std::size_t>(count, 1);
      }
    }
    for (std::size_t at = 0; at < count; ++at) {
      foresee(added[std::min(at + kPrefetchDistance, count - 1)].version.get());
      add_to_run(added[at]);
    }
    finish_run();
    added = added.subspan(count);
  }
}

std::expected<void, WireError> BlockWriter::change_block(const BlockIndex& before, Added added,
                                                         Removed removed) {
  BlockIndex block = before;
  for (const store::Position position : removed) block.remove(position);
  const std::string mask_key = encode_block_key({space_, block.first(), BlockKey::Part::Mask});
  if (added.empty() && 3 * block.removed().count() < block.size()) {
    PAWL_SOMETIMES("wire.version-is-masked-in-its-block");
    rows_.put(mask_key, encode_mask(block.removed()));
    updates_.push_back({space_, before.first(), std::move(block)});
    return {};
  }
  if (before.removed().any()) rows_.erase(mask_key);
  return rewrite_block(block, added);
}

std::expected<void, WireError> BlockWriter::rewrite_block(const BlockIndex& block, Added added) {
  const std::string key = encode_block_key({space_, block.first()});
  const bool is_empty = block.removed().count() == block.size();
  const std::optional<std::string> bytes = is_empty ? std::nullopt : rows_.get(key);
  rows_.erase(key);
  updates_.push_back({space_, block.first(), std::nullopt});
  if (!is_empty) {
    PAWL_SOMETIMES("wire.block-of-versions-is-rewritten");
    if (!bytes) return wrong("version block: missing");
    const auto versions = split_block(block.first(), *bytes);
    if (!versions) return std::unexpected(versions.error());
    if (versions->size() != block.size()) return wrong("version block: changed since it was written");
    for (std::size_t at = 0; at < block.size(); ++at) {
      const BlockVersion& version = (*versions)[at];
      for (const auto& late : take_while(added, [&](store::Position it) { return it < version.position; }))
        add_to_run(late);
      if (!block.removed()[at]) add_to_run(version);
    }
  }
  for (const auto& late : added) add_to_run(late);
  finish_run();
  return {};
}

void BlockWriter::add_to_run(const store::VersionChanges::Added& added) {
  row_.clear();
  append_version(space_, *added.version, row_);
  if (added.version->stored_size() <= store::kSmallValueBytesMax && row_.size() <= kBlockRowBytesMax)
    return add_to_run(BlockVersion{added.position, row_});
  finish_run();
  rows_.put(encode_version_key(space_, added.position), row_);
}

void BlockWriter::add_to_run(BlockVersion version) {
  if (!run_.empty() && (kVersionsPerBlock.is_reached_by(run_.size()) ||
                        version.position.revision - run_.front().position.revision > kBlockRevisionsMax))
    finish_run();
  if (run_bytes_.capacity() - run_bytes_.size() < version.row.size()) {
    // Growing the buffer would move the rows of the run.
    finish_run();
    run_bytes_.reserve(std::max(kVersionsPerBlock.value() * kBlockRowBytesMax, version.row.size()));
  }
  const std::size_t at = run_bytes_.size();
  run_.push_back({version.position, std::string_view(run_bytes_.append(version.row)).substr(at)});
}

void BlockWriter::finish_run() {
  if (run_.size() >= block_versions_min()) {
    PAWL_SOMETIMES("wire.versions-are-stored-in-a-block");
    rows_.put(encode_block_key({space_, run_.front().position}), run_bytes_);
    updates_.push_back({space_, run_.front().position, BlockIndex(run_)});
  } else {
    for (const BlockVersion& it : run_) rows_.put(encode_version_key(space_, it.position), it.row);
  }
  run_.clear();
  run_bytes_.clear();
}

}  // namespace pawl::wire
