// A state that another node sends, row by row: the head, remembered requests, and then all else in any order.
// Our own disk is checked and then believed; of a member's word nothing may become an impossible state.

#include <utility>

#include "core/base/limits.h"
#include "core/base/overloaded.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/state_machine.h"
#include "core/machine/validate.h"

namespace pawl::machine {

bool StateMachine::restore(const Row& row) {
  return std::visit(Overloaded{[&](const MachineHead& head) { return restore_head(head); },
                               [&](const RememberedRequest& request) {
                                 return sequences_.count() == 0 && locks_.count() == 0 &&
                                        answered_.restore(request);
                               },
                               [&](const Lock& lock) { return restore_lock(lock); },
                               [&](const Sequence& sequence) { return restore_sequence(sequence); }},
                    row);
}

bool StateMachine::restore_head(const MachineHead& head) {
  const bool is_first = sequences_.count() == 0 && locks_.count() == 0 && answered_.count() == 0;
  const auto is_number = [](std::uint64_t it) { return it >= 1 && it <= kNumberMax; };
  if (!is_first || !is_number(head.next_incarnation) || !is_number(head.next_order)) return false;
  std::uint64_t before = kUnknownRoot;
  for (const MachineHead::RootExpired& each : head.roots_expired)
    if (each.root <= std::exchange(before, each.root) || each.root >= kRoots) return false;
  next_incarnation_ = head.next_incarnation;
  answered_.restore(head);
  saved_head_ = head;
  head_digest_ = digest_of(head);
  return true;
}

bool StateMachine::restore_lock(const Lock& lock) {
  // Cluster time counts from the birth of the cluster: nobody lives to see the half of it.
  const bool is_time = lock.ends.ns > 0 && lock.ends.ns <= INT64_MAX / 2;
  const bool is_possible =
      is_time && lock.token >= 1 && lock.token < next_incarnation_ &&
      (!lock.session || lock.session->token < lock.token) &&
      validate(Request{.key = {},
                       .operation = LockAcquire{lock.name, lock.owner, lock.lease, {}, lock.holders_max},
                       .guard = lock.session});
  if (!is_possible || locks_.find({.name = lock.name, .token = lock.token}) != nullptr) return false;
  locks_.restore(lock);
  return true;
}

bool StateMachine::restore_sequence(const Sequence& sequence) {
  const bool is_possible = validate_name(sequence.name, {}) && sequence.incarnation < next_incarnation_ &&
                           sequence.revision <= kNumberMax && validate(sequence.parameters) &&
                           can_stand_at(sequence.parameters, sequence.current);
  if (!is_possible || sequences_.find(sequence.name) != SequenceTable::Place::None) return false;
  sequences_.restore(sequence);
  return true;
}

bool StateMachine::is_whole() const {
  return !saved_head_.remembered || *saved_head_.remembered == answered_.count();
}

}  // namespace pawl::machine
