#include "core/machine/state_machine.h"

#include <algorithm>
#include <array>
#include <string>
#include <utility>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/base/tunable.h"
#include "core/machine/entry_run.h"
#include "core/machine/refuse.h"
#include "core/machine/responses.h"
#include "core/machine/sequences/replay.h"
#include "core/machine/store/catalog.h"
#include "core/machine/store/cold_value.h"
#include "core/machine/store/key_prefetch.h"
#include "core/machine/store/reader.h"

namespace pawl::machine {
namespace {

/// A restore tolerates a clock that is less far behind the calendar.
constexpr Duration kRecordedClockLag = seconds(30);

void sort_by_keys(std::vector<StoreRow>& rows) {
  const auto by_key = [](const StoreRow& a, const StoreRow& b) { return key_of(a) < key_of(b); };
  if (!std::ranges::is_sorted(rows, by_key)) std::ranges::sort(rows, by_key);
}

}  // namespace
Outcome StateMachine::refuse_unguarded(const Guard& guard, Standing standing) {
  const bool is_over = standing == Standing::IsOver;
  return refuse(ErrorCode::Fenced, "nothing was changed: the lock " + guard.lock + " is " +
                                       (is_over ? "no longer" : "not yet") + " held under token " +
                                       std::to_string(guard.token));
}

StateMachine::StateMachine(StoredState stored, std::uint64_t locks_under_one_max)
    : locks_under_one_max_(locks_under_one_max),
      answered_(stored.head, std::move(stored.requests)),
      roots_(stored.head.floor),
      next_incarnation_(stored.head.next_incarnation),
      calendar_(stored.head.calendar),
      lagging_clock_(stored.head.lagging_clock),
      saved_head_(head()),
      head_digest_(digest_of(saved_head_)),
      keys_(store::KeyTable()),
      ledger_(commit::Ledger()) {
  PAWL_SOMETIMES("machine.begins-again-with-sequences", stored.sequences.count() > 0);
  for (const Root& root : stored.roots) roots_.restore(root.name, {.counter = root.counter});
  PAWL_CHECK(stored.sequences.last_former_incarnation() < next_incarnation_);
  for (const auto& [root, count] : stored.sequences.members()) {
    RootTable::Standing standing = roots_.find(root).value_or(RootTable::Standing{});
    standing.sequences += count;
    roots_.restore(root, standing);
  }
  sequences_ = std::move(stored.sequences).table();
  for (Lock& lock : stored.locks) {
    restore_member(Member::Claim, lock.name);
    PAWL_CHECK(lock.token <= counter_of(root_of(lock.name)));
    locks_.restore(std::move(lock));
  }
  // After the sequences, so that their expiries are not taken for stale.
  sort_by_keys(stored.store);
  for (StoreRow& row : stored.store) {
    const bool is_valid = restore(std::move(row));
    PAWL_CHECK(is_valid);
  }
}

void StateMachine::apply(const ApplyContext& context, const RequestBatch& requests,
                         std::vector<Outcome>& outcomes, const Observer& observe) {
  Allowance unlimited;
  const bool is_done = apply(context, requests, outcomes, observe, unlimited);
  PAWL_CHECK(is_done);
}

bool StateMachine::apply(const ApplyContext& context, const RequestBatch& requests,
                         std::vector<Outcome>& outcomes, const Observer& observe, Allowance& allowance) {
  EntryRun run = run_ ? *std::exchange(run_, nullptr) : EntryRun(*this, context, requests.size());
  if (!run.advance(*this, requests, outcomes, observe, allowance))
    run_ = std::make_shared<const EntryRun>(std::move(run));
  return !run_;
}

ApplyContext StateMachine::begin_entry(const ApplyContext& said, std::size_t request_count) {
  ApplyContext context = said;
  deleted_sequences_.clear();
  context.rules.level = ledger_->enter(said);
  rules_ = context.rules;
  applied_time_ = context.now;
  if (!context.former().ignores_voters_clock) context.wall_lead = observe_voters_clock(said.wall);
  if (context.outage > Duration{}) locks_.extend_after_outage(context.now, context.outage);
  if (!context.former().trusts_wall_time) {
    PAWL_SOMETIMES("machine.calendar-would-go-back", context.wall < calendar_);
    context.wall = std::max(calendar_, context.wall);
    if (!context.is_one_clock) calendar_ = context.wall;
  }
  // Twice as fast as records can come, so that what is due never piles up.
  answered_.forget_due(context, 16 + 2 * request_count);
  return context;
}

void StateMachine::end_entry(const ApplyContext& context) {
  if (!ledger_->has_holds()) keys_->erase_deleted_spaces(context.now);
  keys_->settle(context, ledger_->frontier());
  sequences_.settle();
  roots_.settle();
  head_digest_ = digest_of(head_numbers()).plus(answered_.expired_digest());
}

Duration StateMachine::observe_voters_clock(WallTime clock) {
  // Offline tools date their entries by the calendar, which says nothing about the clocks.
  if (clock == calendar_) return {};
  clock = std::max(clock, WallTime{});
  const Duration lead = std::max(calendar_, clock) - clock;
  PAWL_SOMETIMES("machine.clocks-are-far-behind-the-calendar", lead > kRecordedClockLag);
  lagging_clock_ = lead > kRecordedClockLag ? clock : WallTime{};
  return lead;
}

/// Decides nothing: it only saves waiting for the memory.
void StateMachine::foresee(const RequestBatch& requests, std::size_t first) const {
  // One alone has nobody to wait with. Of many groups each has entries of a few.
  if (requests.size() - first < 2) return;
  std::array<std::uint32_t, kForeseen> hashes{};
  std::size_t count = 0;
  store::KeyPrefetch keys(*keys_);
  const auto add_set = [&](const PlainSet& set) { hashes[count++] = keys.add(set.space, set.key); };
  const auto add_other = [&](const Request& request) {
    hashes[count++] = NameIndex::hash_of(sequence_name(request.operation));
    if (const auto* set = store::request_as<store::SetKeyRequest>(request.operation))
      keys.add(set->space, set->key);
  };
  requests.visit(Overloaded{add_set, add_other}, first, kForeseen);
  sequences_.foresee(std::span(hashes).first(count));
  keys.run();
}

Outcome StateMachine::apply_one(const ApplyContext& context, const Request& request) {
  PAWL_CHECK(validate(request).has_value());
  if (!request.key) {
    const Standing standing = standing_of(request.guard, context);
    return standing == Standing::Holds ? perform(context, request)
                                       : refuse_unguarded(*request.guard, standing);
  }
  if (!context.former().scopes_keys_by_name)
    if (auto former = answered_.former_answer(request))
      return mark_ended_incarnations(request.operation, *std::move(former), sequences_);
  const Asked asked = asked_by(request, context.former());
  // What was done under a lock stays done when the lock is over. A lock that was taken under it is over, too,
  // and who repeats that is told of it, as of any holding that has ended since.
  if (auto known = answered_.recognise(context, asked))
    return mark_ended_incarnations(request.operation, *std::move(known), sequences_);
  const Standing standing = standing_of(request.guard, context);
  // It will never be done, however late a copy of it comes. So the key is free for whoever holds the lock
  // next.
  if (standing == Standing::IsOver) return refuse_unguarded(*request.guard, standing);
  Outcome outcome =
      standing == Standing::Holds ? perform(context, request) : refuse_unguarded(*request.guard, standing);
  if (const auto record = outcome_to_record(request, outcome))
    answered_.remember(context, asked, kept_of(context, request, *record));
  return outcome;
}

/// What is remembered of the answer that the request has just had.
Outcome StateMachine::kept_of(const ApplyContext& context, const Request& request,
                              const Outcome& answer) const {
  // A record cannot keep a value that some replica has evicted. A receipt's bytes come with the request.
  const bool is_short = RequestTable::bytes_of(answer) <= context.retention.answer_bytes_max &&
                        (store::receipt_of(request.operation) != nullptr || !store::has_large_value(answer));
  if (is_short || context.former().keeps_whole_responses) return answer;
  if (const auto revision = key_revision_in(answer)) return shortened(answer, *revision);
  return shortened(answer, counter_of(root_of(counted_name(request.operation))));
}

Outcome StateMachine::perform(const ApplyContext& context, const Request& request) {
  Applying applying{context};
  return std::visit(Overloaded{[&](const LockAcquire& it) { return change(it, request.guard, applying); },
                               // The participant executes these.
                               [](const CommitOperation&) -> Outcome { std::unreachable(); },
                               [&](const auto& it) { return change(it, applying); }},
                    request.operation);
}

Outcome StateMachine::query(const Query& query, ClusterTime now) const {
  const store::Work::Budget budget(keys_->work(), rules_.visits_max);
  return read(query, now, true);
}

Outcome StateMachine::read(const Query& query, ClusterTime now, bool uses_recent_history) const {
  return std::visit(
      Overloaded{
          [&](const SequenceGet& get) { return look(get); },
          [&](const SequenceList& list) -> Outcome { return sequences_.list(list); },
          [&](const LockGet& get) { return look(get); },
          [&](const LockAwait& await) { return look(await); },
          [&](const LockList& list) -> Outcome { return locks_.list(list); },
          [&](const StoreOperation& it) -> Outcome {
            if (const auto* scan = store::as_catalog_scan(it))
              return store::result({store::scan_catalog(*keys_, *ledger_, *scan)});
            // Only watches need the frontier, which takes a look at every hold.
            const bool is_watch = store::request_as<store::ReadEventsRequest>(it) != nullptr;
            const std::uint64_t frontier = is_watch ? ledger_->frontier() : UINT64_MAX;
            return store::Reader{*keys_, sequences_, now, frontier, false, uses_recent_history}.read(
                *it.step);
          },
      },
      query);
}

std::vector<LockNews> StateMachine::take_lock_news() {
  std::vector<LockNews> news = locks_.take_news();
  for (const std::string& space : keys_->take_news()) news.push_back(news_of_space(space));
  return news;
}

RowChanges StateMachine::take_row_changes() {
  PAWL_CHECK(!is_applying());
  RowChanges changes;
  keys_->take_changes(changes);
  ledger_->take_changes(changes);
  sequences_.take_changes(changes);
  locks_.take_changes(changes);
  roots_.take_changes(changes);
  answered_.take_changes(changes);
  if (MachineHead now = head(); now != saved_head_) {
    changes.add(now);
    saved_head_ = std::move(now);
  }
  return changes;
}

Digest StateMachine::digest() const {
  return sequences_.digest()
      .plus(locks_.digest())
      .plus(roots_.digest())
      .plus(answered_.digest())
      .plus(keys_->digest())
      .plus(ledger_->digest())
      .plus(head_digest_);
}

std::vector<Row> StateMachine::rows() const {
  std::vector<Row> rows;
  roots_.append_rows(rows);
  sequences_.append_rows(rows);
  locks_.append_rows(rows);
  answered_.append_rows(rows);
  std::vector<StoreRow> stored;
  keys_->append_rows(stored);
  ledger_->append_rows(stored);
  sort_by_keys(stored);
  rows.insert(rows.end(), stored.begin(), stored.end());
  rows.emplace_back(head());
  return rows;
}

MachineHead StateMachine::head_numbers() const {
  return {.next_incarnation = next_incarnation_,
          .next_order = answered_.next_order(),
          .keys_expired_to = answered_.keys_expired_to(),
          .remembered = answered_.count(),
          .roots_expired = {},
          .floor = roots_.floor(),
          .calendar = calendar_,
          .keys_ahead_to = answered_.keys_ahead_to(),
          .lagging_clock = lagging_clock_};
}

MachineHead StateMachine::head() const {
  MachineHead head = head_numbers();
  head.roots_expired = answered_.roots_expired();
  return head;
}

}  // namespace pawl::machine
