#include "core/wire/block_directory.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace pawl::wire {

BlockIndex::BlockIndex(std::span<const BlockVersion> versions, RemovalMask removed)
    : first_(versions.front().position), last_(versions.back().position), removed_(removed) {
  std::vector<std::uint64_t> offsets;
  offsets.reserve(versions.size());
  for (const BlockVersion& version : versions) offsets.push_back(offset_of(version.position));
  offsets_ = std::make_shared<const std::vector<std::uint64_t>>(std::move(offsets));
}

std::uint64_t BlockIndex::offset_of(store::Position position) const {
  PAWL_CHECK(position.revision - first_.revision <= kBlockRevisionsMax);
  return (position.revision - first_.revision) << 32U | position.ordinal;
}

void BlockIndex::remove(store::Position position) {
  const std::uint64_t offset = offset_of(position);
  const auto place = std::ranges::lower_bound(*offsets_, offset);
  const auto bit = static_cast<std::size_t>(place - offsets_->begin());
  PAWL_CHECK(place != offsets_->end() && *place == offset && !removed_[bit]);
  removed_[bit] = true;
}

const BlockDirectory::Blocks& BlockDirectory::of(std::string_view space) const {
  static const Blocks none;
  const auto found = spaces_.find(space);
  return found == spaces_.end() ? none : found->second;
}

void BlockDirectory::apply(Update update) {
  Blocks& blocks = spaces_[update.space];
  if (update.block)
    blocks.insert_or_assign(update.first, *std::move(update.block));
  else
    blocks.erase(update.first);
  if (blocks.empty()) spaces_.erase(update.space);
}

}  // namespace pawl::wire
