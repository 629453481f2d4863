// Connects the store to the state machine's sequences, locks and holds.

#include <algorithm>
#include <utility>

#include "core/machine/commit/ledger.h"
#include "core/machine/state_machine.h"
#include "core/machine/store/writer.h"

namespace pawl::machine {
namespace {

/// Bounds the work of one entry; the leader adds entries until nothing is overdue.
constexpr std::uint64_t kKeyExpiriesPerEntry = 1024;

store::Lifetimes::IsHeld held_keys(const commit::Ledger& ledger) {
  return [&ledger](const store::KeyName& it) {
    return ledger.has_holds() && ledger.conflicts({commit::claim_for_expiry(it.space, it.key)});
  };
}

/// A lock that guards a prepared transaction must not pass to a new holder.
LockTable::IsFrozen held_locks(const commit::Ledger& ledger) {
  if (!ledger.has_holds()) return nullptr;
  return [&ledger](std::string_view name) { return ledger.holds_whole_root(root_of(name)); };
}

}  // namespace

store::Writer StateMachine::writer(Applying& applying) {
  const ApplyContext& context = applying.context;
  if (applying.timestamp == 0) applying.timestamp = keys_->next_timestamp(context.wall);
  return {*keys_,
          {*keys_, sequences_, context.now},
          locks_,
          context.wall,
          applying.timestamp,
          applying.last_number};
}

Outcome StateMachine::change(const StoreOperation& operation, Applying& applying) {
  store::Writer keys = writer(applying);
  Outcome outcome = keys.write(*operation.step);
  if (!keys.deletes_sequence) return outcome;
  // The map keeps a view of the name, which must not point into the temporary below.
  if (applying.numbers != nullptr) applying.numbers->try_emplace(root_of(operation.name));
  std::ignore = change(SequenceDelete{operation.name}, applying);
  return outcome;
}

void StateMachine::count_ephemeral_revisions_after(std::uint64_t revision) {
  keys_->make_ephemeral();
  keys_->advance_clock(revision);
}

bool StateMachine::holds(const StoreCondition& condition) const {
  return store::Reader{*keys_, sequences_, {}}.holds(*condition.compare);
}

void StateMachine::expire(const ApplyContext& context, std::uint64_t request_count) {
  locks_.end_due(context.now, 16 + 2 * request_count, held_locks(*ledger_));
  clean_up(context);
  if (keys_->lifetimes().expiring_count() == 0) return;
  remove_keys(
      keys_->lifetimes().expired(context.now, kKeyExpiriesPerEntry + 2 * request_count, held_keys(*ledger_)),
      context);
}

void StateMachine::clean_up(const ApplyContext& context) {
  drop_empty_roots();
  if (keys_->lifetimes().may_have_orphans())
    remove_keys(keys_->lifetimes().orphans(locks_, held_keys(*ledger_)), context);
}

void StateMachine::remove_keys(const std::vector<store::KeyName>& names, const ApplyContext& context) {
  Applying applying{context};
  for (const store::KeyName& name : names) {
    store::Writer keys = writer(applying);
    keys.expire(name);
    if (keys.deletes_sequence) std::ignore = change(SequenceDelete{name.key}, applying);
  }
  drop_empty_roots();
}

bool StateMachine::has_timers() const {
  return locks_.count() > 0 || keys_->lifetimes().expiring_count() > 0 || keys_->is_compacting() ||
         ledger_->has_holds();
}

std::optional<ClusterTime> StateMachine::next_expiry() const {
  if (keys_->is_compacting()) return ClusterTime{};
  std::optional<ClusterTime> next = locks_.next_end(held_locks(*ledger_));
  for (const auto other : {keys_->lifetimes().next_expiry(held_keys(*ledger_)), ledger_->next_pin_expiry()})
    if (other && (!next || *other < *next)) next = other;
  return next;
}

bool StateMachine::must_log(const Query& query) const {
  const auto* operation = std::get_if<StoreOperation>(&query);
  if (operation != nullptr && store::read_timestamp(*operation) > keys_->clock()) return true;
  return ledger_->has_holds() &&
         ledger_->conflicts(commit::claims_of(query), commit::Ledger::Against::Writes);
}

std::uint64_t StateMachine::sequence_bytes() const {
  return sequences_.bytes() + roots_.bytes() + keys_->usage().bytes;
}

StoreUsage StateMachine::store_usage() const {
  StoreUsage usage = keys_->usage();
  usage.expiring_keys = keys_->lifetimes().expiring_count();
  usage.stream_bytes = keys_->space(store::kStreamSpace).key_bytes();
  usage.holds = ledger_->holds().size();
  usage.queued = ledger_->queue().size();
  return usage;
}

}  // namespace pawl::machine
