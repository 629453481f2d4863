#include "core/machine/state_machine.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/refuse.h"

namespace pawl::machine {
Outcome StateMachine::refuse_unguarded(const Guard& guard, Standing standing) {
  const bool is_over = standing == Standing::IsOver;
  return refuse(ErrorCode::Fenced, "nothing was changed: the lock " + guard.lock + " is " +
                                       (is_over ? "no longer" : "not yet") + " held under token " +
                                       std::to_string(guard.token));
}

StateMachine::StateMachine(const Retention& retention) : StateMachine(retention, StoredState{}) {}

StateMachine::StateMachine(const Retention& retention, StoredState stored, std::uint64_t locks_under_one_max)
    : locks_under_one_max_(locks_under_one_max),
      answered_(retention, stored.head, std::move(stored.requests)),
      next_incarnation_(stored.head.next_incarnation),
      saved_head_(head()),
      head_digest_(digest_of(saved_head_)) {
  PAWL_SOMETIMES("machine.begins-again-with-sequences", !stored.sequences.empty());
  for (const Sequence& sequence : stored.sequences) PAWL_CHECK(sequence.incarnation < next_incarnation_);
  sequences_.restore(std::move(stored.sequences));
  for (Lock& lock : stored.locks) {
    PAWL_CHECK(lock.token < next_incarnation_);
    locks_.restore(std::move(lock));
  }
}

void StateMachine::apply(const ApplyContext& context, std::span<const Request> requests,
                         std::vector<Outcome>& outcomes) {
  // Twice as fast as records can come, so that what is due never piles up.
  answered_.forget_due(context.now, 16 + 2 * requests.size());
  locks_.end_due(context.now, 16 + 2 * requests.size());
  for (std::size_t at = 0; at < requests.size(); ++at) {
    if (at % kForeseen == 0) foresee(requests.subspan(at));
    outcomes.push_back(apply_one(context, requests[at]));
  }
  sequences_.settle();
  head_digest_ = digest_of(head_numbers()).plus(answered_.expired_digest());
}

/// Decides nothing: it only saves waiting for the memory.
void StateMachine::foresee(std::span<const Request> requests) const {
  // A few stand in the processor's way for no longer than it takes to say so.
  if (requests.size() < kForeseen) return;
  std::array<std::uint32_t, kForeseen> hashes{};
  for (std::size_t at = 0; at < kForeseen; ++at)
    hashes[at] = NameIndex::hash_of(sequence_name(requests[at].operation));
  sequences_.foresee(hashes);
}

Outcome StateMachine::apply_one(const ApplyContext& context, const Request& request) {
  PAWL_CHECK(validate(request).has_value());
  if (!request.key) {
    const Standing standing = standing_of(request.guard, context.now);
    return standing == Standing::Holds ? perform(context, request)
                                       : refuse_unguarded(*request.guard, standing);
  }
  const std::string_view name = sequence_name(request.operation);
  AnsweredRequests::Asked asked{request_key(name, *request.key), fingerprint(request)};
  // Entries that do not say how much room there is were made before roots counted.
  const std::uint64_t root =
      context.timed_keys_max == 0 ? kUnknownRoot : number_of_root(counted_name(request.operation));
  asked.fingerprint = with_root(asked.fingerprint, root);
  // What was done under a lock stays done when the lock is over. A lock that was taken under it is over, too,
  // and who repeats that is told of it, as of any holding that has ended since.
  if (auto known = answered_.recognise(context, asked)) return *std::move(known);
  const Standing standing = standing_of(request.guard, context.now);
  // It will never be done, however late a copy of it comes. So the key is free for whoever holds the lock
  // next.
  if (standing == Standing::IsOver) return refuse_unguarded(*request.guard, standing);
  Outcome outcome =
      standing == Standing::Holds ? perform(context, request) : refuse_unguarded(*request.guard, standing);
  answered_.remember(context, std::move(asked), outcome);
  return outcome;
}

Outcome StateMachine::perform(const ApplyContext& context, const Request& request) {
  return std::visit(Overloaded{
                        [&](const SequenceReserve& reserve) { return change(reserve, context.wall); },
                        [&](const Transaction& transaction) { return change(transaction, context.wall); },
                        [&](const LockAcquire& it) { return change(it, context.now, request.guard); },
                        [&](const LockRenew& renew) { return change(renew, context.now); },
                        [&](const LockRelease& release) { return change(release, context.now); },
                        [&](const auto& it) { return change(it); },
                    },
                    request.operation);
}

Outcome StateMachine::query(const Query& query) const {
  return std::visit(Overloaded{
                        [&](const SequenceGet& get) { return look(get); },
                        [&](const SequenceList& list) -> Outcome { return sequences_.list(list); },
                        [&](const LockGet& get) { return look(get); },
                        [&](const LockAwait& await) { return look(await); },
                        [&](const LockList& list) -> Outcome { return locks_.list(list); },
                    },
                    query);
}

RowChanges StateMachine::take_row_changes() {
  RowChanges changes;
  sequences_.take_changes(changes);
  locks_.take_changes(changes);
  answered_.take_changes(changes);
  if (MachineHead now = head(); now != saved_head_) {
    changes.add(now);
    saved_head_ = std::move(now);
  }
  return changes;
}

Digest StateMachine::digest() const {
  return sequences_.digest().plus(locks_.digest()).plus(answered_.digest()).plus(head_digest_);
}

std::vector<Row> StateMachine::rows() const {
  std::vector<Row> rows;
  sequences_.append_rows(rows);
  locks_.append_rows(rows);
  answered_.append_rows(rows);
  rows.emplace_back(head());
  return rows;
}

MachineHead StateMachine::head_numbers() const {
  return {.next_incarnation = next_incarnation_,
          .next_order = answered_.next_order(),
          .keys_expired_to = answered_.keys_expired_to(),
          .remembered = answered_.count()};
}

MachineHead StateMachine::head() const {
  MachineHead head = head_numbers();
  head.roots_expired = answered_.roots_expired();
  return head;
}

}  // namespace pawl::machine
