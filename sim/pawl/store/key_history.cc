#include "sim/pawl/store/key_history.h"

#include <algorithm>
#include <ranges>

#include "sim/pawl/store/roots.h"

namespace pawl::sim::model {

bool KeySet::contains(const KeyName& name, GroupId its_group) const {
  if (name.first != space || (group && group != its_group)) return false;
  const std::string& it = name.second;
  return key.empty() ? it.starts_with(prefix) && it >= start && (end.empty() || it < end) : it == key;
}

GroupId KeyHistory::group_of(const KeyName& name) const {
  for (const auto& [keys, destination] : std::views::reverse(moves_))
    if (keys.contains(name, {})) return destination;
  return group_of_name(name.first.empty() ? name.second : name.first, groups_);
}

std::optional<GroupId> KeyHistory::only_group(const KeySet& keys) const {
  if (groups_ > 1 && keys.space == kRangedSpace) return std::nullopt;
  if (groups_ == 1 || !keys.space.empty() || !keys.key.empty()) return group_of({keys.space, keys.key});
  return model::group_of(machine::Query(machine::SequenceList{keys.prefix}), groups_);
}

void KeyHistory::move(const KeySet& keys, GroupId destination, std::uint64_t timestamp) {
  moves_.emplace_back(keys, destination);
  last_move_ = std::max(last_move_, timestamp);
  for (auto& [name, log] : logs_)
    if (keys.contains(name, {})) log.group = destination;
}

std::vector<KeyWrite>& KeyHistory::writes_to(const KeyName& name) {
  return logs_.try_emplace(name, Log{group_of(name)}).first->second.writes;
}

std::vector<const KeyWrite*> KeyHistory::newest(const KeySet& keys, ReadPoint point) const {
  const auto is_visible = [&](const KeyWrite& it) {
    return it.serial <= point.serial && it.entry.timestamp <= point.timestamp &&
           it.entry.revision <= point.revision;
  };
  std::vector<const KeyWrite*> found;
  for (auto it = logs_.lower_bound({keys.space, keys.key}); it != logs_.end(); ++it) {
    const auto& [name, log] = *it;
    if (name.first != keys.space || (!keys.key.empty() && name.second != keys.key)) break;
    if (!keys.contains(name, log.group)) continue;
    const auto write = std::find_if(log.writes.rbegin(), log.writes.rend(), is_visible);
    if (write != log.writes.rend()) found.push_back(&*write);
  }
  return found;
}

std::vector<const KeyWrite*> KeyHistory::live(const KeySet& keys, ReadPoint point) const {
  std::vector<const KeyWrite*> found = newest(keys, point);
  std::erase_if(found, [](const KeyWrite* it) { return it->is_deletion(); });
  return found;
}

std::uint64_t KeyHistory::last_timestamp(const KeySet& keys, ReadPoint point) const {
  std::uint64_t last = 0;
  for (const KeyWrite* write : newest(keys, point)) last = std::max(last, write->entry.timestamp);
  return last;
}

std::uint64_t KeyHistory::revision(const std::string& space, ReadPoint point) const {
  std::uint64_t last = 1;
  for (auto [skip, end] = skips_.equal_range(space); skip != end; ++skip)
    if (skip->second.first <= point.serial)
      last = std::max(last, std::min(skip->second.second, point.revision));
  for (const Floor& it : floors_)
    if (it.serial <= point.serial && it.group == group_of({space, ""}) && !it.existing.contains(space))
      last = std::max(last, std::min(it.revision, point.revision));
  for (const KeyWrite* write : newest({space}, point)) last = std::max(last, write->entry.revision);
  return last;
}

void KeyHistory::seal(const KeySet& keys, std::uint64_t timestamp) {
  std::uint64_t& until = seals_[keys];
  until = std::max(until, timestamp);
}

std::uint64_t KeyHistory::sealed_until(const KeyName& name) const {
  const GroupId group = group_of(name);
  std::uint64_t until = 0;
  for (const auto& [keys, timestamp] : seals_)
    if (timestamp > until && keys.contains(name, group)) until = timestamp;
  return until;
}

}  // namespace pawl::sim::model
