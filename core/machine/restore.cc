// A state that another node sends, row by row: the head, remembered requests, and then all else, each root
// before what stands under it. Our own disk is checked and then believed; of a member's word nothing may
// become an impossible state.

#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/key_table.h"
#include "core/machine/validate.h"

namespace pawl::machine {

bool StateMachine::restore(const Row& row) {
  return std::visit(Overloaded{[&](const MachineHead& head) { return restore_head(head); },
                               [&](const RememberedRequest& request) {
                                 return sequences_.count() == 0 && locks_.count() == 0 &&
                                        answered_.restore(request);
                               },
                               [&](const Root& root) { return restore_root(root); },
                               [&](const StoreRow& it) { return restore_store_row(it); },
                               [&](const Lock& lock) { return restore_lock(lock); },
                               [&](const Sequence& sequence) { return restore_sequence(sequence); }},
                    row);
}

bool StateMachine::restore_head(const MachineHead& head) {
  const bool is_first =
      sequences_.count() == 0 && locks_.count() == 0 && answered_.count() == 0 && roots_.digest() == Digest{};
  const auto is_number = [](std::uint64_t it) { return it >= 1 && it <= kNumberMax; };
  if (!is_first || !is_number(head.next_incarnation) || !is_number(head.next_order) ||
      head.floor > kNumberMax)
    return false;
  std::uint64_t before = kUnknownRoot;
  for (const MachineHead::RootExpired& each : head.roots_expired)
    if (each.root <= std::exchange(before, each.root) || each.root > kPortRoot) return false;
  next_incarnation_ = head.next_incarnation;
  roots_ = RootTable(head.floor);
  calendar_ = head.calendar;
  lagging_clock_ = head.lagging_clock;
  answered_.restore(head);
  saved_head_ = head;
  head_digest_ = digest_of(head);
  return true;
}

bool StateMachine::restore_root(const Root& root) {
  const bool is_possible = !root.name.empty() && root.name.size() <= kNameBytesMax &&
                           !root.name.contains('\0') && root.counter >= 1 && root.counter <= kNumberMax;
  if (!is_possible || roots_.find(root.name) || own_sequence(root.name) != SequenceTable::Place::None)
    return false;
  roots_.restore(root.name, {.counter = root.counter});
  return true;
}

bool StateMachine::restore_store_row(const StoreRow& row) {
  if (commit::Ledger::owns(row)) return ledger_->restore(row);
  if (!keys_->restore(row)) return false;
  if (row.version && row.space == store::kSequenceExpiries)
    stale_expiries_.restored(std::string(row.version->key()), sequences_, *keys_);
  return true;
}

/// Of what stands under a root without being its own sequence: its row has come, if there is one.
bool StateMachine::was_counted(std::string_view name, std::uint64_t number) const {
  return number < next_incarnation_ ||
         number <= roots_.find(root_of(name)).value_or(RootTable::Standing{}).counter;
}

bool StateMachine::restore_lock(const Lock& lock) {
  // Cluster time counts from the birth of the cluster: nobody lives to see the half of it.
  const bool is_time = lock.ends.ns > 0 && lock.ends.ns <= INT64_MAX / 2;
  const bool is_possible =
      is_time && lock.token >= 1 && was_counted(lock.name, lock.token) &&
      (!lock.session || root_of(lock.session->lock) != root_of(lock.name) ||
       lock.session->token < lock.token) &&
      validate(Request{.key = {},
                       .operation = LockAcquire{lock.name, lock.owner, lock.lease, {}, lock.holders_max},
                       .guard = lock.session});
  if (!is_possible || locks_.find({.name = lock.name, .token = lock.token}) != nullptr) return false;
  restore_member(Member::Claim, lock.name);
  locks_.restore(lock);
  return true;
}

bool StateMachine::restore_sequence(const Sequence& sequence) {
  const bool has_begun = sequence.incarnation < next_incarnation_ ||
                         (sequence.incarnation <= sequence.revision &&
                          (is_root(sequence.name) || was_counted(sequence.name, sequence.revision)));
  const bool is_possible = validate_name(sequence.name, {}) && has_begun && sequence.revision <= kNumberMax &&
                           validate(sequence.parameters) &&
                           can_stand_at(sequence.parameters, sequence.current);
  if (!is_possible || sequences_.find(sequence.name) != SequenceTable::Place::None) return false;
  restore_member(Member::Sequence, sequence.name);
  sequences_.restore(sequence);
  if (stale_expiries_.has_backlog()) stale_expiries_.restored(sequence.name, sequences_, *keys_);
  return true;
}

bool StateMachine::is_whole() const {
  return (!saved_head_.remembered || *saved_head_.remembered == answered_.count()) && keys_->is_whole();
}

}  // namespace pawl::machine
