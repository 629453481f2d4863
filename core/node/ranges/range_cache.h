#pragma once
// A node's copies of the directories of ranged spaces. They may be stale, because groups refuse the keys that
// they do not own.

#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/store/operations.h"

namespace pawl::node {

/// Covers all keys in order, and every range has a group.
using Directory = std::shared_ptr<const std::vector<store::RangeInfo>>;

GroupId home_of_space(std::string_view space, std::uint64_t groups);
machine::StoreOperation directory_request(const std::string& space, std::uint64_t as_of = 0);
/// Validates the home group's response.
std::expected<Directory, Error> read_directory(const machine::Outcome& outcome, GroupId home,
                                               std::uint64_t groups);

/// An operation or condition narrowed to the keys of each owner, in key order. There is at least one piece.
template <class T>
using Pieces = std::vector<std::pair<GroupId, T>>;
Pieces<machine::StoreOperation> pieces_of(const machine::StoreOperation& operation,
                                          const Directory& directory);
Pieces<machine::StoreCondition> pieces_of(const machine::StoreCondition& condition,
                                          const Directory& directory);

class RangeCache {
 public:
  /// An unknown space is taken to be whole in its home group.
  Directory find(std::string_view space, std::uint64_t groups) const;
  void put(const std::string& space, Directory directory) { directories_[space] = std::move(directory); }

 private:
  std::map<std::string, Directory, std::less<>> directories_;
};

}  // namespace pawl::node
