#include "core/recovery/regroup_store.h"

#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/ranges/range_table.h"
#include "core/machine/store/key_table.h"

namespace pawl::recovery {
namespace {

using Versions = std::vector<store::VersionPtr>;

bool moves_whole(std::string_view space) { return store::is_named_space(space) && !store::is_ranged(space); }

store::VersionPtr with_shifted_expiry(const store::VersionPtr& version, Duration shift) {
  if (version->expires().ns == 0 || shift == Duration{}) return version;
  store::VersionFields copy = version->fields();
  copy.lifetime.expires = version->expires() + shift;
  return store::Version::make(copy);
}

/// Leaves the newest version of each key, unless that is a deletion.
void drop_history(Versions& versions) {
  std::ranges::sort(versions, [](const store::VersionPtr& a, const store::VersionPtr& b) {
    return std::pair(a->key(), b->position) < std::pair(b->key(), a->position);
  });
  const auto older = std::ranges::unique(
      versions, [](const store::VersionPtr& a, const store::VersionPtr& b) { return a->key() == b->key(); });
  versions.erase(older.begin(), older.end());
  std::erase_if(versions, [](const store::VersionPtr& it) { return it->count == 0; });
}

/// Versions from different groups can have the same position, which is the key of their rows.
void make_positions_unique(Versions& versions) {
  std::ranges::sort(versions, {},
                    [](const store::VersionPtr& it) { return std::pair(it->position, it->key()); });
  for (std::size_t at = 1; at < versions.size(); ++at) {
    const store::Position before = versions[at - 1]->position;
    if (versions[at]->position > before) continue;
    PAWL_SOMETIMES("regroup.versions-share-a-position");
    store::NewVersion copy = versions[at]->copy();
    copy->position.ordinal = before.ordinal + 1;
    versions[at] = std::move(copy);
  }
}

/// A key of kKeyCounters is the space, a zero byte and the prefix.
std::string_view routing_name_of_counter(std::string_view key) {
  return key.starts_with('\0') ? key.substr(1) : key.substr(0, key.find('\0'));
}

class StoreMove {
 public:
  explicit StoreMove(const GroupMapping& mapping) : mapping_(mapping), targets_(mapping.targets.size()) {}

  void run() {
    for (std::size_t source = 0; source < mapping_.sources.size(); ++source) read_source(source);
    // Every group needs the default space's head, so that a watch from an earlier revision fails.
    for (Target& target : targets_) target.spaces[""];
    for (const auto& [name, space] : spread_) {
      if (name == store::kStreamSpace)
        place_streams(space.keys);
      else if (!store::is_ranged(name))
        place_by_name(name, space.keys);
      else if (store::is_named_space(name))
        place_ranges(name, space.keys);
    }
    for (std::size_t target = 0; target < targets_.size(); ++target) write_target(target);
  }

 private:
  /// A space that has keys in many groups.
  struct SpreadSpace {
    Versions keys;
    bool is_manual = false;
  };
  struct Target {
    commit::StoreHead head{};
    /// As commit::ReservedRevisions.
    std::uint64_t reserved = 0;
    /// Of the spaces that move whole.
    std::vector<machine::StoreRow> rows{};
    std::map<std::string, Versions> spaces{};
  };

  /// Of the new range records. It is above everything in the sources.
  std::uint64_t move_timestamp() const { return highest_ + 1; }
  /// The targets' clock, and where their history begins.
  std::uint64_t restart_revision() const { return highest_ + 2; }

  void read_source(std::size_t source) {
    std::map<std::string, Versions> spread;
    for (const machine::Row& any : mapping_.sources[source].rows) {
      const auto* row = std::get_if<machine::StoreRow>(&any);
      if (row == nullptr) continue;
      if (!row->version) {
        read_record(source, *row);
        continue;
      }
      store::VersionPtr version = with_shifted_expiry(row->version, mapping_.time_shift(source));
      if (moves_whole(row->space))
        targets_[mapping_.target_of(row->space)].rows.push_back(
            {.space = row->space, .version = std::move(version)});
      else
        spread[row->space].push_back(std::move(version));
    }
    for (auto& [name, versions] : spread) {
      if (is_copy_of_directory(name, source)) continue;
      drop_history(versions);
      Versions& all = spread_[name].keys;
      all.insert(all.end(), versions.begin(), versions.end());
    }
  }

  /// Only the home group knows all ranges of a space.
  bool is_copy_of_directory(std::string_view name, std::size_t source) const {
    if (!store::is_ranged(name) || store::is_named_space(name)) return false;
    name.remove_suffix(store::kRangeTableSuffix.size());
    return commit::group_of_name(name, mapping_.sources.size()).value != source;
  }

  /// The ledger's other rows stay behind: nothing is prepared, and no queued request was acknowledged.
  void read_record(std::size_t source, const machine::StoreRow& row) {
    PAWL_CHECK(!std::holds_alternative<commit::Hold>(row.record->value));
    if (const auto* space = std::get_if<commit::SpaceHead>(&row.record->value)) {
      if (moves_whole(space->name)) return targets_[mapping_.target_of(space->name)].rows.push_back(row);
      spread_[space->name].is_manual |= space->manual;
      highest_ = std::max(highest_, space->revision);
    }
    const auto* head = std::get_if<commit::StoreHead>(&row.record->value);
    const auto* reserved = std::get_if<commit::ReservedRevisions>(&row.record->value);
    for (const std::size_t successor : mapping_.successors_of(source)) {
      Target& target = targets_[successor];
      if (reserved != nullptr) target.reserved = std::max(target.reserved, reserved->last);
      if (head == nullptr) continue;
      highest_ = std::max(highest_, head->clock);
      for (const auto floor : {&commit::StoreHead::revision_floor, &commit::StoreHead::timestamp_floor,
                               &commit::StoreHead::number_floor})
        target.head.*floor = std::max(target.head.*floor, head->*floor);
    }
  }

  void place_by_name(const std::string& space, const Versions& keys) {
    for (const store::VersionPtr& it : keys) {
      const std::string_view name =
          space == store::kKeyCounters ? routing_name_of_counter(it->key()) : it->key();
      targets_[mapping_.target_of(name)].spaces[space].push_back(it);
    }
  }

  /// The keys of a partition begin with its tag. Every group has the settings of every stream.
  void place_streams(const Versions& keys) {
    std::map<std::string_view, store::VersionPtr> settings;
    for (const store::VersionPtr& it : keys) {
      if (it->key().starts_with('{')) {
        targets_[mapping_.target_of(it->key())].spaces[store::kStreamSpace].push_back(it);
        continue;
      }
      store::VersionPtr& newest = settings[it->key()];
      if (!newest || newest->timestamp < it->timestamp) newest = it;
    }
    for (Target& target : targets_)
      for (const auto& [stream, version] : settings) target.spaces[store::kStreamSpace].push_back(version);
  }

  /// The ranges keep their bounds, and go to the groups in turn, starting with the home group.
  std::vector<ranges::Range> new_directory(const std::string& space, const Versions& records) const {
    store::KeyTable old_home;
    for (const store::VersionPtr& it : records)
      old_home.put(space + std::string(store::kRangeTableSuffix),
                   {.key = std::string(it->key()), .value = it->value(), .timestamp = move_timestamp()});
    const std::size_t home = mapping_.target_of(space);
    std::vector<ranges::Range> directory;
    for (const ranges::Range& old : ranges::RangeTable(old_home, space).overlapping({})) {
      const auto owner = static_cast<std::uint32_t>((home + directory.size()) % targets_.size());
      directory.push_back({.end = old.end,
                           .owner = owner == home ? std::nullopt : std::optional(owner),
                           .moved_at = move_timestamp()});
    }
    return directory;
  }

  Versions range_records(const std::string& space, std::vector<ranges::Range> directory,
                         std::size_t target) const {
    const std::size_t home = mapping_.target_of(space);
    store::KeyTable table;
    for (ranges::Range& range : directory) {
      range.is_own = range.owner.value_or(home) == target;
      range.is_home = target == home;
      ranges::RangeEditor{table, space, move_timestamp()}.put(range);
    }
    Versions records;
    table.space(space + std::string(store::kRangeTableSuffix))
        .for_each_live({}, [&](const store::VersionPtr& it) {
          records.push_back(it);
          return true;
        });
    return records;
  }

  void place_ranges(const std::string& space, const Versions& keys) {
    const std::string record_space = space + std::string(store::kRangeTableSuffix);
    const auto old = spread_.find(record_space);
    const std::vector<ranges::Range> directory =
        new_directory(space, old == spread_.end() ? Versions() : old->second.keys);
    PAWL_SOMETIMES("regroup.ranges-are-spread", directory.size() > 1 && targets_.size() > 1);
    const std::size_t home = mapping_.target_of(space);
    for (std::size_t turn = 0; turn < std::min(directory.size(), targets_.size()); ++turn) {
      const std::size_t target = (home + turn) % targets_.size();
      targets_[target].spaces[space];
      targets_[target].spaces[record_space] = range_records(space, directory, target);
    }
    for (const store::VersionPtr& it : keys) {
      const auto range = std::ranges::partition_point(
          directory, [&](const ranges::Range& each) { return !each.end.empty() && each.end <= it->key(); });
      targets_[range->owner.value_or(home)].spaces[space].push_back(it);
    }
  }

  commit::SpaceHead restarted_head(const std::string& name) const {
    const auto old = spread_.find(name);
    const std::uint64_t revision = restart_revision();
    return {.name = name,
            .revision = name.empty() ? 1 : revision,
            .first_read = revision,
            .first_event = revision + 1,
            .dropped_revision = revision,
            .dropped_timestamp = revision,
            .manual = old != spread_.end() && old->second.is_manual};
  }

  void write_target(std::size_t id) {
    Target target = std::move(targets_[id]);
    target.head.clock = restart_revision();
    target.rows.push_back(store::row_of({target.head}));
    // It also makes a new leader wait for the holders of in-memory locks.
    if (target.reserved != 0)
      target.rows.push_back(store::row_of({commit::ReservedRevisions{target.reserved}}));
    for (auto& [name, versions] : target.spaces) {
      target.rows.push_back(store::row_of({restarted_head(name)}));
      make_positions_unique(versions);
      for (store::VersionPtr& it : versions) target.rows.push_back({.space = name, .version = std::move(it)});
    }
    std::map<machine::StoreRowKey, machine::StoreRow*> ordered;
    for (machine::StoreRow& row : target.rows) ordered.emplace_hint(ordered.end(), key_of(row), &row);
    PAWL_CHECK(ordered.size() == target.rows.size());
    for (const auto& [key, row] : ordered) mapping_.targets[id].rows.emplace_back(std::move(*row));
  }

  const GroupMapping& mapping_;
  std::vector<Target> targets_;
  std::map<std::string, SpreadSpace> spread_;
  /// Of the sources' clocks, and of the revisions of their spread spaces.
  std::uint64_t highest_ = 1;
};

}  // namespace

void move_store(const GroupMapping& mapping) { StoreMove(mapping).run(); }

}  // namespace pawl::recovery
