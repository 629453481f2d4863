#include "core/machine/store/version_changes.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "core/base/check.h"

namespace pawl::store {

void VersionChanges::add(Added version) {
  if (added.empty() || added.back().position < version.position) return added.push_back(std::move(version));
  merge({std::move(version)});
}

/// A transaction across groups commits late, and a version that lends its value takes its own place.
void VersionChanges::merge(std::vector<Added> versions) {
  const auto known = static_cast<std::ptrdiff_t>(added.size());
  for (Added& version : versions) {
    const auto end = added.begin() + known;
    const bool is_newest = known == 0 || std::prev(end)->position < version.position;
    const auto place =
        is_newest ? end
                  : std::ranges::lower_bound(added.begin(), end, version.position, {}, &Added::position);
    if (place == end || place->position != version.position) {
      added.push_back(std::move(version));
    } else {
      PAWL_CHECK(place->version == nullptr);
      *place = std::move(version);
    }
  }
  const auto middle = added.begin() + known;
  if (middle == added.end()) return;
  const auto first = std::ranges::lower_bound(added.begin(), middle, middle->position, {}, &Added::position);
  if (first == middle) return;
  std::vector<Added> merged;
  merged.reserve(static_cast<std::size_t>(added.end() - first));
  std::merge(std::move_iterator(first), std::move_iterator(middle), std::move_iterator(middle),
             std::move_iterator(added.end()), std::back_inserter(merged),
             [](const Added& a, const Added& b) { return a.position < b.position; });
  std::ranges::move(merged, first);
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
  merge(later.added);
}

void VersionChanges::normalize() {
  std::erase_if(added, [](const Added& it) { return it.version == nullptr; });
  std::ranges::sort(removed);
}

}  // namespace pawl::store
