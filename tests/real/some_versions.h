#pragma once
// Checkpoints that add and remove small versions of keys.

#include <cstdint>
#include <memory>
#include <numeric>
#include <vector>

#include "core/node/effects.h"

namespace pawl::real {

/// From `first` up to but excluding `end`.
inline std::vector<std::uint64_t> revisions(std::uint64_t first, std::uint64_t end) {
  std::vector<std::uint64_t> all(end - first);
  std::iota(all.begin(), all.end(), first);
  return all;
}

inline node::RowsWrite version_write(const std::vector<std::uint64_t>& added,
                                     const std::vector<std::uint64_t>& removed = {}) {
  store::VersionChanges versions{"space"};
  for (const std::uint64_t revision : removed) versions.remove({revision, 0});
  for (const std::uint64_t revision : added) {
    const store::Position position{revision, 0};
    versions.add({position, store::Version::make({"key", pawl::Bytes("value"), position, revision, 1, 1})});
  }
  node::RowsWrite rows{.changes = {}, .applied = LogIndex{1}, .applied_time = {}};
  rows.changes.add(std::move(versions));
  return rows;
}

inline std::vector<std::uint64_t> revisions_in(const std::vector<machine::StoreRow>& rows) {
  std::vector<std::uint64_t> all;
  all.reserve(rows.size());
  for (const machine::StoreRow& row : rows) all.push_back(row.version->position.revision);
  return all;
}

}  // namespace pawl::real
