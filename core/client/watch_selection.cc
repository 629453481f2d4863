#include "core/client/watch_selection.h"

#include <algorithm>

#include "core/base/digest.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/slot.h"
#include "core/machine/store/operations.h"

namespace pawl::client {
namespace {

std::string shared_prefix(const WatchSpec& spec) {
  if (!spec.key.empty()) return spec.key;
  if (!spec.prefix.empty()) return spec.prefix;
  return {spec.start.begin(), std::ranges::mismatch(spec.start, spec.end).in1};
}

}  // namespace

bool selects(const WatchSpec& spec, std::string_view key) {
  if (!spec.key.empty()) return key == spec.key;
  return key.starts_with(spec.prefix) && key >= spec.start && (spec.end.empty() || key < spec.end);
}

std::vector<GroupId> watched_groups(const WatchSpec& spec, std::uint64_t groups) {
  const std::string name = store::routing_name(store::selection_of(spec));
  if (!name.empty() && !store::is_ranged(spec.space))
    return {group_of_slot(machine::slot_of_root(machine::root_of(name)), groups)};
  std::vector<GroupId> all;
  for (GroupId group; group.value < groups; group = group.next()) all.push_back(group);
  return all;
}

std::uint64_t cursor_scope(const WatchSpec& spec, std::uint64_t groups) {
  Hasher hasher;
  hasher.add(groups).add(spec.space).add(spec.key).add(spec.prefix).add(spec.start).add(spec.end);
  if (spec.ephemeral) hasher.add(std::uint64_t{1});
  return hasher.finish().low;
}

void WatchIndex::add(WatchId id, const WatchSpec& spec) {
  const std::string prefix = shared_prefix(spec);
  by_length_[prefix.size()][prefix].insert(id);
}

void WatchIndex::remove(WatchId id, const WatchSpec& spec) {
  const std::string prefix = shared_prefix(spec);
  ByPrefix& prefixes = by_length_[prefix.size()];
  std::set<WatchId>& ids = prefixes[prefix];
  ids.erase(id);
  if (ids.empty()) prefixes.erase(prefix);
  if (prefixes.empty()) by_length_.erase(prefix.size());
}

std::vector<WatchId> WatchIndex::candidates(std::string_view key) const {
  std::vector<WatchId> ids;
  for (const auto& [length, prefixes] : by_length_) {
    if (length > key.size()) break;
    const auto found = prefixes.find(key.substr(0, length));
    if (found != prefixes.end()) ids.insert(ids.end(), found->second.begin(), found->second.end());
  }
  return ids;
}

}  // namespace pawl::client
