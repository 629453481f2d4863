#include "core/recovery/recovered_store.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/marks.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/refuse.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/key_table.h"

namespace pawl::recovery {
namespace {

/// At least what any flags allow, so that settling evicts nothing.
constexpr machine::Retention kKeepEverything{.time = seconds(366L * 24 * 3600),
                                             .timed_max = kRememberedMax,
                                             .free_form_max = kRememberedMax,
                                             .history_time = seconds(366L * 24 * 3600),
                                             .history_bytes = kNumberMax};

template <class T>
const T* record_in(const machine::Row& row) {
  const auto* stored = std::get_if<machine::StoreRow>(&row);
  return stored != nullptr && stored->record ? std::get_if<T>(&stored->record->value) : nullptr;
}

bool may_write(const commit::Hold& hold) {
  const bool is_pin = hold.expires_ns != 0;
  return !is_pin && (hold.prepare->transfer ||
                     std::ranges::any_of(commit::spans_of(*hold.prepare), &commit::Span::writes));
}

/// A move prepares twice, and only the second Prepare has the keys and the true end of the range.
bool may_lack_second_prepare(const commit::Hold& hold) {
  const auto& transfer = hold.prepare->transfer;
  if (!transfer) return false;
  return transfer->receiver == transfer->source ? !hold.prepare->part->steps.empty() : transfer->keys.empty();
}

void restart_history_at(std::vector<machine::Row>& rows, std::uint64_t revision) {
  std::map<std::string, commit::SpaceHead> spaces{{"", {.revision = 1}}};
  // Versions come in the order of their revisions.
  std::map<store::KeyName, store::VersionPtr> newest;
  commit::StoreHead store_head{revision};
  for (const machine::Row& row : rows) {
    if (const auto* head = record_in<commit::StoreHead>(row)) {
      if (head->revision_floor != 0) store_head.revision_floor = store_head.timestamp_floor = revision;
      store_head.number_floor = std::max(store_head.number_floor, head->number_floor);
    }
    if (const auto* head = record_in<commit::SpaceHead>(row)) spaces[head->name] = *head;
    if (const auto* it = std::get_if<machine::StoreRow>(&row); it != nullptr && it->version)
      newest[{it->space, std::string(it->version->key())}] = it->version;
  }
  std::erase_if(rows, [](const machine::Row& row) { return std::holds_alternative<machine::StoreRow>(row); });
  rows.emplace_back(store::row_of({store_head}));
  for (auto& [name, head] : spaces) {
    if (!name.empty()) head.revision = revision;
    head.first_read = head.dropped_revision = head.dropped_timestamp = revision;
    head.first_event = revision + 1;
    if (head.dropped_ordinal == store::kFloorOrdinal) head.dropped_ordinal = 0;
    rows.emplace_back(store::row_of({head}));
  }
  for (const auto& [name, version] : newest)
    if (version->count != 0) rows.emplace_back(machine::StoreRow{.space = name.space, .version = version});
}

}  // namespace

Result<std::vector<machine::Outcome>> apply_offline(GroupState& state,
                                                    std::span<const machine::Request> requests,
                                                    ValueStore& values) {
  machine::StoredState stored;
  for (machine::Row& row : state.rows)
    if (record_in<commit::QueuedRequest>(row) == nullptr) stored.add(std::move(row));
  machine::StateMachine machine(std::move(stored));
  machine::ApplyContext context{state.last.index, state.time, machine.calendar(), kKeepEverything};
  // The result may still be rolled back to the release of this level.
  context.rules.level = kOldestLevel;
  auto outcomes = apply_entry(machine, context, std::vector(requests.begin(), requests.end()), values);
  if (!outcomes) return outcomes;
  // The Finish of a stuck hold succeeds even if it drops the writes.
  for (const auto& freed : machine.take_freed_holds())
    if (!freed.was_applied) outcomes->push_back(machine::refuse(ErrorCode::InvalidArgument, freed.keys));
  state.rows = machine.rows();
  return outcomes;
}

Result<SettledHolds> settle_holds(std::span<GroupState> states, const std::set<std::size_t>& truncated,
                                  ValueStore& values) {
  std::map<commit::Ledger::HoldKey, commit::Finish> decisions;
  for (const GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* it = record_in<commit::Finish>(row)) decisions[{it->group, it->number}] = *it;
  SettledHolds settled;
  for (GroupId group; group.value < states.size(); group = group.next()) {
    GroupState& state = states[group.value];
    std::vector<machine::Request> finishes;
    for (const machine::Row& row : state.rows) {
      const auto* hold = record_in<commit::Hold>(row);
      if (hold == nullptr) continue;
      ++settled.count;
      const auto decided = decisions.find({group.value, hold->number});
      PAWL_SOMETIMES("restore.prepared-part-is-committed", decided != decisions.end());
      // reconcile_ranges() then completes the move from the other group's data.
      const bool is_unusable = truncated.contains(group.value) && may_lack_second_prepare(*hold);
      if (decided != decisions.end() && !is_unusable)
        finishes.push_back(commit::request(group, {decided->second}));
      else if (may_write(*hold))
        settled.undecided.emplace(group.value, hold->prepare->home);
      // Aborts the part unless it has just committed.
      finishes.push_back(
          commit::request(group, {commit::Finish{.group = group.value, .number = hold->number}}));
    }
    if (!finishes.empty()) {
      const auto outcomes = apply_offline(state, finishes, values);
      if (!outcomes) return std::unexpected(outcomes.error());
      if (std::ranges::any_of(*outcomes, [](const machine::Outcome& it) { return !it.has_value(); }))
        settled.incomplete_groups.insert(group.value);
    }
    // A group that lost writes reuses hold numbers, which must not meet old decisions or fences.
    std::erase_if(state.rows, [](const machine::Row& row) {
      return record_in<commit::Finish>(row) != nullptr || record_in<commit::Fence>(row) != nullptr;
    });
  }
  return settled;
}

void restart_history(std::span<GroupState> states, std::uint64_t base) {
  std::uint64_t revision = std::min(base, store::kTimestampMax / 2);
  // A space's revision never exceeds its group's clock.
  for (const GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* head = record_in<commit::StoreHead>(row))
        revision = std::max(revision, head->clock + 1);
      else if (const auto* reserved = record_in<commit::ReservedRevisions>(row))
        revision = std::max(revision, reserved->last);
  // Timestamps that are ahead of the clocks still grow by less than one per microsecond.
  std::uint64_t skip = 0;
  for (const GroupState& state : states)
    for (const machine::Row& row : state.rows)
      if (const auto* head = std::get_if<machine::MachineHead>(&row);
          head != nullptr && head->lagging_clock.ns > 0)
        skip =
            std::max(skip, base - std::min(base, static_cast<std::uint64_t>(head->lagging_clock.ns / 1000)));
  revision = std::max(revision, std::min(revision + skip, store::kTimestampMax / 2));
  for (GroupState& state : states) restart_history_at(state.rows, revision);
}

}  // namespace pawl::recovery
