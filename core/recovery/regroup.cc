#include "core/recovery/regroup.h"

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/plural.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/slot.h"
#include "core/machine/state_machine.h"
#include "core/recovery/regroup_records.h"
#include "core/recovery/regroup_store.h"

namespace pawl::recovery {
namespace {

/// Names come from clients, and the message goes to a terminal.
std::string printable_name(std::string name) {
  std::ranges::replace_if(name, [](char it) { return it < ' ' || it > '~'; }, '?');
  return name;
}

/// A lock ends with its session in one entry, so with several groups both need the same partition key.
Result<> check_sessions(std::span<const GroupState> states) {
  const machine::Lock* example = nullptr;
  std::uint64_t count = 0;
  for (const GroupState& state : states) {
    for (const machine::Row& row : state.rows) {
      const auto* lock = std::get_if<machine::Lock>(&row);
      if (lock == nullptr || !lock->session ||
          machine::root_of(lock->name) == machine::root_of(lock->session->lock))
        continue;
      if (count++ == 0) example = lock;
    }
  }
  if (example == nullptr) return {};
  PAWL_SOMETIMES("regroup.session-spans-partition-keys");
  return std::unexpected("with several groups, a lock and its session need the same partition key, but " +
                         printable_name(example->name) + " has the session " +
                         printable_name(example->session->lock) + " (" + quantity(count, "such lock") +
                         " in all). Start the old cluster again, release these locks, and change their "
                         "programs to use one {tag} "
                         "for a session and its locks");
}

void merge_head(const machine::MachineHead& source, machine::MachineHead& target) {
  target.next_incarnation = std::max(target.next_incarnation, source.next_incarnation);
  target.floor = std::max(target.floor, source.floor);
  target.keys_expired_to = std::max(target.keys_expired_to, source.keys_expired_to);
  target.keys_ahead_to = std::max(target.keys_ahead_to, source.keys_ahead_to);
  if (source.calendar > target.calendar) {
    target.calendar = source.calendar;
    target.lagging_clock = source.lagging_clock;
  }
  std::map<std::uint64_t, WallTime> expired;
  for (const auto& [root, to] : target.roots_expired) expired.emplace(root, to);
  for (const auto& [root, to] : source.roots_expired) {
    WallTime& highest = expired.try_emplace(root, to).first->second;
    highest = std::max(highest, to);
  }
  target.roots_expired.clear();
  for (const auto& [root, to] : expired) target.roots_expired.push_back({root, to});
}

/// Calls `visit` with the number of each source and each of its rows of one type.
template <class T>
void for_each_source_row(const GroupMapping& mapping, const auto& visit) {
  for (std::size_t source = 0; source < mapping.sources.size(); ++source)
    for (const machine::Row& row : mapping.sources[source].rows)
      if (const T* it = std::get_if<T>(&row)) visit(source, *it);
}

void merge_heads(const GroupMapping& mapping) {
  for_each_source_row<machine::MachineHead>(mapping, [&](std::size_t source, const auto& head) {
    for (const std::size_t target : mapping.successors_of(source))
      merge_head(head, std::get<machine::MachineHead>(mapping.targets[target].rows.front()));
  });
}

void move_sequences_and_locks(const GroupMapping& mapping) {
  // Not by target_of(), because the tag of {a/b} is a partition key that is not its own.
  for_each_source_row<machine::Root>(mapping, [&](std::size_t, const machine::Root& root) {
    const GroupId target = group_of_slot(machine::slot_of_root(root.name), mapping.targets.size());
    mapping.targets[target.value].rows.emplace_back(root);
  });
  for_each_source_row<machine::Sequence>(mapping, [&](std::size_t, const machine::Sequence& sequence) {
    mapping.targets[mapping.target_of(sequence.name)].rows.emplace_back(sequence);
  });
  for_each_source_row<machine::Lock>(mapping, [&](std::size_t source, machine::Lock lock) {
    if (lock.ends != machine::kNoEnd) lock.ends = lock.ends + mapping.time_shift(source);
    GroupState& target = mapping.targets[mapping.target_of(lock.name)];
    target.rows.emplace_back(std::move(lock));
  });
}

/// As a joining node checks a snapshot.
bool is_valid_state(const GroupState& state) {
  machine::StateMachine machine;
  const auto is_accepted = [&](const machine::Row& row) { return machine.restore(row); };
  return std::ranges::all_of(state.rows, is_accepted) && machine.is_whole();
}

GroupState empty_successor(std::span<const GroupState> sources) {
  // A node that joins gets a snapshot only if the log does not start at the first entry.
  GroupState state{.last = {Term{1}, LogIndex{1}}, .time = {}, .rows = {machine::MachineHead{}}};
  for (const GroupState& source : sources) {
    state.last = {std::max(state.last.term, source.last.term), std::max(state.last.index, source.last.index)};
    state.time = std::max(state.time, source.time);
  }
  return state;
}

}  // namespace

Result<> regroup(Recovered& recovered, std::uint64_t count) {
  PAWL_CHECK(count >= 1 && count <= kGroupsMax);
  if (count == recovered.states.size()) return {};
  if (auto possible = count > 1 ? check_sessions(recovered.states) : Result<>(); !possible) return possible;

  std::vector<GroupState> targets(count, empty_successor(recovered.states));
  const GroupMapping mapping{recovered.states, targets};
  // In the order of a snapshot's rows.
  merge_heads(mapping);
  move_records(mapping);
  move_sequences_and_locks(mapping);
  move_store(mapping);
  recovered.states = std::move(targets);
  for (std::size_t group = 0; group < count; ++group)
    if (!is_valid_state(recovered.states[group]))
      return std::unexpected("the data of new group " + std::to_string(group) +
                             " would be inconsistent. Keep the present group count, and report this");
  return {};
}

}  // namespace pawl::recovery
