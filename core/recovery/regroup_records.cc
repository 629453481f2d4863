#include "core/recovery/regroup_records.h"

#include <algorithm>
#include <map>
#include <optional>
#include <tuple>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/slot.h"
#include "core/machine/store/key_table.h"

namespace pawl::recovery {
namespace {

/// By TimedKey::scope: the target, if the partition key is known.
using TargetsByScope = std::map<std::uint64_t, std::optional<std::size_t>>;

/// Empty if the row does not show one. A ranged space does not count, because its records are in any group.
std::string_view partition_key_in(const machine::Row& row) {
  const auto of_store_row = [](const machine::StoreRow& it) -> std::string_view {
    if (!it.version) return {};
    if (store::is_named_space(it.space)) return it.space;
    return it.space.empty() || it.space == store::kStreamSpace ? it.version->key() : std::string_view();
  };
  const std::string_view root = machine::root_of(
      std::visit(Overloaded{[](const machine::Sequence& it) -> std::string_view { return it.name; },
                            [](const machine::Lock& it) -> std::string_view { return it.name; }, of_store_row,
                            [](const auto&) { return std::string_view(); }},
                 row));
  return store::is_ranged(root) ? std::string_view() : root;
}

TargetsByScope find_targets(const GroupMapping& mapping) {
  TargetsByScope targets;
  for (const GroupState& source : mapping.sources)
    for (const machine::Row& row : source.rows)
      if (const auto* record = std::get_if<machine::RememberedRequest>(&row))
        if (const auto* key = std::get_if<machine::TimedKey>(&record->key)) targets.try_emplace(key->scope);
  for (const GroupState& source : mapping.sources) {
    for (const machine::Row& row : source.rows) {
      const std::string_view root = partition_key_in(row);
      const auto found = root.empty() ? targets.end() : targets.find(machine::scope_of(root));
      if (found != targets.end())
        found->second = group_of_slot(machine::slot_of_root(root), mapping.targets.size()).value;
    }
  }
  return targets;
}

struct MovingRecord {
  const machine::RememberedRequest* record;
  /// In the targets' time.
  ClusterTime at;
};

/// An earlier change of the count leaves copies of a record in several groups. If its key has been used again
/// since, the newer record is the valid one. All groups then started at one time, so their times compare.
void remove_copies(std::vector<MovingRecord>& records) {
  std::ranges::sort(records, [](const MovingRecord& a, const MovingRecord& b) {
    return std::tie(a.record->key, b.record->at, b.at, b.record->order) <
           std::tie(b.record->key, a.record->at, a.at, a.record->order);
  });
  const auto copies = std::ranges::unique(records, {}, [](const MovingRecord& it) { return it.record->key; });
  PAWL_SOMETIMES("regroup.copies-of-a-record-meet", !copies.empty());
  records.erase(copies.begin(), copies.end());
}

void append_records(std::vector<MovingRecord> records, GroupState& target) {
  PAWL_CHECK(target.rows.size() == 1);
  remove_copies(records);
  std::ranges::sort(records, {},
                    [](const MovingRecord& it) { return std::tie(it.at, it.record->order, it.record->key); });
  auto& head = std::get<machine::MachineHead>(target.rows.front());
  head.remembered = records.size();
  head.next_order = records.size() + 1;
  std::uint64_t order = 0;
  // The response stays as it was given, including the end of a lock, which nothing reads from a record.
  for (const auto& [record, at] : records)
    target.rows.emplace_back(
        machine::RememberedRequest{++order, record->key, record->fingerprint, at, record->answer});
}

}  // namespace

void move_records(const GroupMapping& mapping) {
  const TargetsByScope known = find_targets(mapping);
  std::vector<std::vector<MovingRecord>> by_target(mapping.targets.size());
  for (std::size_t source = 0; source < mapping.sources.size(); ++source) {
    for (const machine::Row& row : mapping.sources[source].rows) {
      const auto* record = std::get_if<machine::RememberedRequest>(&row);
      if (record == nullptr) continue;
      const MovingRecord moving{record, record->at + mapping.time_shift(source)};
      const auto* key = std::get_if<machine::TimedKey>(&record->key);
      const std::optional<std::size_t> only = key != nullptr ? known.at(key->scope) : std::nullopt;
      PAWL_SOMETIMES("regroup.partition-key-of-a-record-is-unknown", !only);
      if (only) {
        by_target[*only].push_back(moving);
        continue;
      }
      for (const std::size_t target : mapping.successors_of(source)) by_target[target].push_back(moving);
    }
  }
  for (std::size_t target = 0; target < by_target.size(); ++target)
    append_records(std::move(by_target[target]), mapping.targets[target]);
}

}  // namespace pawl::recovery
