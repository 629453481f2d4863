#include "core/recovery/recovered_ranges.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/ranges/range_table.h"

namespace pawl::recovery {
namespace {

bool is_clock_or_ranged(const machine::StoreRow& row) {
  if (row.version) return store::is_ranged(row.space);
  const auto* head = std::get_if<commit::SpaceHead>(&row.record->value);
  return head != nullptr ? store::is_ranged(head->name)
                         : std::holds_alternative<commit::StoreHead>(row.record->value);
}

/// Repairs one space in the key tables of all groups.
struct RangeRepair {
  std::span<GroupState> states;
  std::span<store::KeyTable> tables;
  const std::string& space;
  std::uint64_t timestamp;
  std::size_t home = commit::group_of_name(space, states.size()).value;
  std::string record_space = space + std::string(store::kRangeTableSuffix);

  /// The newest version of a key in each group that has one.
  using Copies = std::map<std::size_t, store::VersionPtr>;

  ranges::RangeEditor editor(std::size_t group) const { return {tables[group], space, timestamp}; }

  /// Whether another group received the key later. Its state counts even if it has since deleted the key.
  bool is_superseded(std::size_t group, const store::Version& version) const {
    for (std::size_t other = 0; other < tables.size(); ++other) {
      const ranges::Range range = editor(other).containing(std::string(version.key()));
      if (other != group && range.is_own && range.moved_at >= version.timestamp) return true;
    }
    return false;
  }

  /// Whether the destination lost the move that took the key from `source`. If it did not, a key that is
  /// missing there was deleted, and the deletion may have left its history.
  bool is_move_lost(std::size_t source, const store::Version& removal) const {
    const store::KeyRange key{std::string(removal.key()), std::string(removal.key()) + '\0'};
    const ranges::RangeTable table = editor(source).table();
    // The range has come back without the key.
    if (table.owns(key)) return false;
    const std::size_t destination = table.overlapping(key, removal.timestamp).front().owner.value_or(home);
    // A group applies the moves of a space in order.
    return destination >= tables.size() || editor(destination).table().last_move({}) < removal.timestamp;
  }

  void copy_key(const store::Version& version, std::size_t from, std::size_t to) const {
    store::Lifetime lifetime;
    if (version.expires().ns != 0)
      lifetime.expires = states[to].time + std::max(version.expires() - states[from].time, milliseconds(1));
    store::VersionFields copy = version.fields();
    copy.moved_revision = version.revision();
    copy.timestamp = timestamp;
    copy.lifetime = lifetime;
    tables[to].add(space, copy);
  }

  void place_key(const std::string& key, const Copies& copies) const {
    const std::size_t owner = editor(home).containing(key).owner.value_or(home);
    const auto& [source, newest] = *std::ranges::max_element(
        copies, {}, [](const auto& it) { return std::pair(it.second->timestamp, it.second->count); });
    // If the destination lost a move, the source's history still has the value.
    const bool has_left =
        newest->count == 0 && newest->moved_revision() != 0 && is_move_lost(source, *newest);
    PAWL_SOMETIMES("restore.destination-has-lost-a-move", has_left);
    const store::Version* kept =
        is_superseded(source, *newest) ? nullptr : store::if_live(has_left ? newest->previous : newest.get());
    for (const auto& [group, version] : copies)
      if (version->count != 0 && (group != owner || kept == nullptr))
        tables[group].erase(space, key, timestamp);
    if (kept != nullptr && kept != tables[owner].find(space, key)) copy_key(*kept, source, owner);
  }

  void copy_directory(std::size_t group) const {
    std::vector<std::string> records;
    tables[group].space(record_space).for_each({}, [&](const store::VersionPtr& it) {
      if (it->count != 0) records.emplace_back(it->key());
      return true;
    });
    const std::vector<ranges::Range> directory = editor(home).table().overlapping({});
    const auto is_own = [&](const ranges::Range& it) { return it.owner == group; };
    if (records.empty() && std::ranges::none_of(directory, is_own)) return;
    for (const std::string& record : records) tables[group].erase(record_space, record, timestamp);
    for (const ranges::Range& it : directory)
      editor(group).put(
          {.end = it.end, .owner = it.owner, .moved_at = timestamp, .is_own = is_own(it), .is_home = false});
  }

  void append_changes(std::size_t group, const std::string& name) const {
    if (!tables[group].has_space(name)) return;
    const store::Space& changed = tables[group].space(name);
    std::vector<machine::Row>& rows = states[group].rows;
    rows.emplace_back(store::row_of({commit::StoreHead{timestamp}}));
    rows.emplace_back(store::row_of({changed.head()}));
    for (auto it = changed.history_from({timestamp, 0}); it != changed.history().end(); ++it)
      rows.emplace_back(machine::StoreRow{.space = name, .version = it->current});
  }

  void run() const {
    std::map<std::string, Copies> keys;
    for (std::size_t group = 0; group < tables.size(); ++group)
      tables[group].space(space).for_each({}, [&](const store::VersionPtr& it) {
        return keys[std::string(it->key())].emplace(group, it).second;
      });
    for (const auto& [key, copies] : keys) place_key(key, copies);
    for (std::size_t group = 0; group < tables.size(); ++group) {
      if (group != home) copy_directory(group);
      append_changes(group, space);
      append_changes(group, record_space);
    }
  }
};

}  // namespace

void reconcile_ranges(std::span<GroupState> states) {
  std::vector<store::KeyTable> tables(states.size());
  std::set<std::string> spaces;
  std::uint64_t timestamp = 0;
  for (std::size_t group = 0; group < states.size(); ++group) {
    for (const machine::Row& row : states[group].rows) {
      const auto* stored = std::get_if<machine::StoreRow>(&row);
      if (stored == nullptr || !is_clock_or_ranged(*stored)) continue;
      const bool is_restored = tables[group].restore(*stored);
      PAWL_CHECK(is_restored);
    }
    for (std::string& space : tables[group].ranged_spaces()) spaces.insert(std::move(space));
    timestamp = std::max(timestamp, tables[group].clock() + 1);
  }
  for (const std::string& space : spaces) RangeRepair{states, tables, space, timestamp}.run();
}

}  // namespace pawl::recovery
