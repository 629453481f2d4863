#include "core/recovery/later_values.h"

#include <algorithm>
#include <set>

#include "core/base/marks.h"
#include "core/machine/commit/footprint.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "core/recovery/lost_writes.h"
#include "core/recovery/suspension.h"

namespace pawl::recovery {
namespace {

std::pair<std::string, bool> name_and_direction(const machine::Sequence& sequence) {
  return {sequence.name, sequence.parameters.increment > 0};
}

/// Returns whichever value comes later in a sequence with these parameters, but none beyond its end.
std::int64_t further_value(const machine::SequenceParameters& parameters, std::int64_t own,
                           std::int64_t other) {
  return parameters.increment > 0 ? std::max(own, std::min(other, parameters.max.value_or(INT64_MAX)))
                                  : std::min(own, std::max(other, parameters.min.value_or(INT64_MIN)));
}

void raise_sequence(machine::Sequence& sequence, std::int64_t reached, std::uint64_t mark) {
  std::int64_t& last = is_suspended(sequence, mark) ? sequence.parameters.initial : sequence.current;
  const std::int64_t further = further_value(sequence.parameters, last, reached);
  PAWL_SOMETIMES("archive.sequence-has-gone-on-after-the-moment", further != last);
  if (std::exchange(last, further) != further) sequence.parameters.last_issued.reset();
}

/// The names in the default space that are keys. A sequence cannot have one of them.
std::set<std::string_view> key_names(const GroupState& state, const std::set<std::string_view>& wanted) {
  std::set<std::string_view> names;
  // Versions come in the order of their revisions, and a deletion has a count of 0.
  for (const machine::Row& row : state.rows) {
    const auto* it = std::get_if<machine::StoreRow>(&row);
    if (it == nullptr || !it->version || !it->space.empty()) continue;
    const auto name = wanted.find(it->version->key());
    if (name == wanted.end()) continue;
    if (it->version->count == 0)
      names.erase(*name);
    else
      names.insert(*name);
  }
  return names;
}

}  // namespace

void LaterValues::add_sequence(const machine::Sequence& sequence, std::uint64_t mark, bool expires) {
  // A suspended sequence stands at its end, which it has never issued.
  if (sequence.parameters.cycle || is_suspended(sequence, mark)) return;
  const auto [known, is_new] = sequences.try_emplace(name_and_direction(sequence), sequence, expires);
  const std::int64_t reached = known->second.sequence.current;
  if (!is_new &&
      (sequence.parameters.increment > 0 ? sequence.current > reached : sequence.current < reached))
    known->second = {sequence, expires && known->second.expires};
}

void LaterValues::add_group(GroupState state, const machine::StateMachine& machine, std::uint64_t mark) {
  for (const machine::Row& row : state.rows)
    if (const auto* it = std::get_if<machine::Sequence>(&row))
      add_sequence(*it, mark, machine.keys().find(store::kSequenceExpiries, it->name) != nullptr);
  highest_revision =
      std::max({highest_revision, machine.keys().clock(), machine.ledger().reserved_revision()});
  std::erase_if(state.rows, [](const machine::Row& row) {
    const auto* it = std::get_if<machine::StoreRow>(&row);
    if (it == nullptr) return std::holds_alternative<machine::RememberedRequest>(row);
    return it->version && it->space != store::kKeyCounters && it->space != store::kStreamSpace;
  });
  states.push_back(std::move(state));
}

void LaterValues::raise_sequences(std::span<GroupState> restored) const {
  if (sequences.empty()) return;
  const std::uint64_t mark = find_mark(restored.front());
  std::set<std::string_view> absent;
  for (const auto& [name, later] : sequences) absent.insert(name.first);
  for (GroupState& state : restored)
    for (machine::Row& row : state.rows) {
      auto* sequence = std::get_if<machine::Sequence>(&row);
      if (sequence == nullptr) continue;
      absent.erase(sequence->name);
      const auto later = sequences.find(name_and_direction(*sequence));
      if (later != sequences.end() && !sequence->parameters.cycle)
        raise_sequence(*sequence, later->second.sequence.current, mark);
    }
  for (const GroupState& state : restored)
    for (const std::string_view name : key_names(state, absent)) absent.erase(name);
  for (const auto& [name, later] : sequences) {
    if (later.expires || later.sequence.parameters.follows_clock || absent.erase(name.first) == 0) continue;
    PAWL_SOMETIMES("archive.sequence-was-created-after-the-moment");
    restored[commit::group_of_name(name.first, restored.size()).value].rows.emplace_back(later.sequence);
  }
}

}  // namespace pawl::recovery
