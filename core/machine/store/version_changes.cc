#include "core/machine/store/version_changes.h"

#include <algorithm>
#include <utility>

#include "core/base/check.h"

namespace pawl::store {

void VersionChanges::add(Added version) {
  if (added.empty() || added.back().position < version.position) return added.push_back(std::move(version));
  // A transaction across groups commits late, or a rollback has freed the position.
  const auto place = std::ranges::lower_bound(added, version.position, {}, &Added::position);
  if (place->position == version.position) {
    PAWL_CHECK(place->version == nullptr);
    *place = std::move(version);
  } else {
    added.insert(place, std::move(version));
  }
}

void VersionChanges::remove(Position position) {
  if (added.empty() || position < added.front().position) return removed.push_back(position);
  const auto place = std::ranges::lower_bound(added, position, {}, &Added::position);
  if (place == added.end() || place->position != position) return removed.push_back(position);
  PAWL_CHECK(place->version != nullptr);
  place->version = nullptr;
}

void VersionChanges::append(const VersionChanges& later) {
  for (const Position position : later.removed) remove(position);
  for (const Added& version : later.added) add(version);
}

void VersionChanges::normalize() {
  std::erase_if(added, [](const Added& it) { return it.version == nullptr; });
  std::ranges::sort(removed);
}

}  // namespace pawl::store
