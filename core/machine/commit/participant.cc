#include "core/machine/commit/participant.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/commit/operations.h"
#include "core/machine/commit/probe.h"
#include "core/machine/commit/request_traits.h"
#include "core/machine/commit/value_cost.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/ranges/transfer.h"
#include "core/machine/refuse.h"
#include "core/machine/sequences/sequence.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/reader.h"

namespace pawl::commit {
namespace {

using machine::Outcome;

/// An entry runs one queued request for each so many visits of its budget.
constexpr std::uint64_t kVisitsPerDequeue = 1024;

Outcome aborted() {
  return machine::refuse(
      ErrorCode::Overloaded,
      "nothing was changed: the transaction was aborted after a timeout or a node failure; try again");
}

auto written_spans(const Spans& spans) {
  std::set<std::tuple<Span::Kind, std::string, std::string, std::string>> written;
  for (const Span& it : spans)
    if (it.writes) written.emplace(it.kind, it.scope, it.start, it.end);
  return written;
}

}  // namespace

void Participant::begin_entry() {
  for (auto next = ledger_.holds().begin(); next != ledger_.holds().end();) {
    const Claimant<Hold>& hold = (next++)->second;
    if (hold->expires_ns != 0 && hold->expires_ns <= context_.now.ns) release(hold->number);
  }
  while (const QueuedRequest* first = ledger_.next_to_expire()) {
    if (first->expires_ns > context_.now.ns) break;
    PAWL_SOMETIMES("commit.queued-request-expires");
    refuse_queued(first->ticket,
                  machine::refuse(ErrorCode::Overloaded,
                                  "nothing was changed: the request waited too long for a transaction"));
  }
}

void Participant::after_release() {
  progress_.must_drain = true;
  if (ledger_.is_isolated()) return;
  while (drain_next()) machine_.remove_orphans();
}

bool Participant::may_be_long(const machine::Request& request) const {
  const auto* decide = request_as<Decide>(request);
  const auto* finish = request_as<Finish>(request);
  if (decide == nullptr && finish == nullptr) return has_ranges(request);
  const auto hold = ledger_.holds().find(decide != nullptr ? decide->number : finish->number);
  return hold != ledger_.holds().end() && has_ranges(*hold->second->prepare->part);
}

bool Participant::may_drain_long() const {
  if (!progress_.pass) return false;
  const auto next = ledger_.queue().lower_bound(progress_.pass->next_ticket);
  return next != ledger_.queue().end() && has_ranges(*next->second->request);
}

bool Participant::is_busy() const {
  return ledger_.is_isolated() && (ledger_.has_backlog() || !has_work_to_spare());
}

bool Participant::can_run_at_once(const machine::PlainSet& set) const {
  return !set.idempotency_key && !store::is_ranged(set.space) && !ledger_.has_holds() &&
         ledger_.queue().empty() && !is_busy();
}

Outcome Participant::run(const machine::PlainSet& set) {
  PAWL_SOMETIMES("machine.plain-write-is-not-unpacked");
  const store::Work& work = machine_.keys_->work();
  const std::uint64_t before = work.done();
  Outcome outcome = machine_.apply_one(context_, set);
  finish_request(before);
  return outcome;
}

void Participant::finish_request(std::uint64_t work_before) {
  machine_.clean_up(context_);
  progress_.work_done +=
      machine_.keys_->work().done() - work_before + machine_.orphans_.size() * kVisitsPerWrite;
}

Outcome Participant::admit(const machine::Request& request) {
  if (!ledger_.has_holds() && ledger_.queue().empty() && !is_busy()) return run(request);
  // A renewal must not succeed ahead of the release that ends its lease.
  if (const auto* renew = std::get_if<machine::LockRenew>(&request.operation);
      renew != nullptr && ledger_.is_isolated() && !ledger_.is_release_queued(renew->name))
    return run(request);
  const bool has_priority = !ledger_.is_isolated() && release_own_pins(request);
  const Spans spans = ledger_.footprint(request);
  const bool is_behind_others =
      waits_for_queued_reads(request, context_) ? ledger_.is_queued(spans) : ledger_.is_write_queued(spans);
  bool is_blocked = meets_a_hold(request, spans) || (!has_priority && is_behind_others);
  // Queued writes will get later timestamps. Waiting here would make a transaction wait for its own pins.
  if (is_blocked && is_historical_read(request))
    is_blocked = ledger_.is_isolated() ? machine_.hold_before(*request_as<LoggedRead>(request)->query) != 0
                                       : ledger_.conflicts(spans, Ledger::Against::Writes);
  if (!is_blocked && !(is_busy() && is_costly(request))) return run(request);
  const auto* prepare = request_as<Prepare>(request);
  if (is_blocked && prepare != nullptr && !prepare->wait) return reply({Vote{.busy = true}});
  if (ledger_.is_queue_full())
    return machine::refuse(ErrorCode::Overloaded,
                           "too many requests are waiting for transactions; retry later");
  Outcome ticket = enqueue(request);
  PAWL_SOMETIMES("commit.request-waits-for-a-hold", is_blocked);
  PAWL_SOMETIMES("commit.request-waits-for-an-entry-with-work-to-spare", !is_blocked);
  if (!is_blocked) ledger_.set_backlog(true);
  return ticket;
}

Outcome Participant::enqueue(const machine::Request& request) {
  const ClusterTime expires =
      ledger_.is_isolated() ? context_.now + context_.rules.queue_time : ClusterTime{};
  return reply({Queued{ledger_.enqueue(context_.index, request, expires)}});
}

bool Participant::meets_a_hold(const machine::Request& request, const Spans& spans) const {
  if (ledger_.conflicts(spans)) return true;
  // A release deletes the keys of its session, which a range without a partition key may hold.
  const auto* release = std::get_if<machine::LockRelease>(&request.operation);
  if (release == nullptr || !ledger_.is_isolated()) return false;
  const store::Lifetimes& lifetimes = machine_.keys_->lifetimes();
  const std::string_view root = machine::root_of(release->name);
  if (!lifetimes.has_session_key(root, {})) return false;
  for (const auto& [number, hold] : ledger_.holds())
    for (const Span& span : hold.spans)
      if (span.scope.empty() && span.kind == Span::Kind::Interval &&
          lifetimes.has_session_key(root, {span.start, span.end}))
        return true;
  return false;
}

bool Participant::has_work_to_spare() const {
  return progress_.work_done + progress_.value_bytes / kBytesPerVisit < context_.rules.visits_max;
}

bool Participant::is_costly(const machine::Request& request) const {
  if (has_ranges(request)) return true;
  const ValueCost cost = value_cost(*machine_.keys_, request);
  return cost.returned + cost.rewritten > cheap_bytes_max(context_.rules.visits_max);
}

Outcome Participant::run(const machine::Request& request) {
  if (ranges::is_direct_write(request) && !ranges::owns_key(*machine_.keys_, request))
    return std::unexpected(ranges::moved());
  progress_.value_bytes += value_cost(*machine_.keys_, request).rewritten;
  store::Work& work = machine_.keys_->work();
  const std::uint64_t before = work.done();
  const auto execute_request = [&] {
    // A part that has voted must be applied, whatever that takes.
    const bool is_limited = ledger_.is_isolated() && !releases_holds(request);
    const store::Work::Budget budget(work, is_limited ? context_.rules.visits_max : UINT64_MAX);
    const auto* message = std::get_if<machine::CommitOperation>(&request.operation);
    return message == nullptr
               ? machine_.apply_one(context_, request)
               : std::visit([&](const auto& it) { return execute(it); }, message->request->value);
  };
  Outcome outcome = execute_request();
  finish_request(before);
  progress_.value_bytes += returned_bytes(outcome);
  return outcome;
}

bool Participant::drain_next() {
  const bool is_limited = ledger_.is_isolated();
  if (!progress_.pass) {
    if (std::exchange(progress_.must_drain, false) || ledger_.has_backlog())
      progress_.pass = {.allowed =
                            is_limited ? context_.rules.visits_max / kVisitsPerDequeue + 1 : UINT64_MAX};
    PAWL_CHECK(progress_.pass || ledger_.queue().empty() || ledger_.has_holds());
    return progress_.pass.has_value();
  }
  QueuePass& pass = *progress_.pass;
  const auto next = ledger_.queue().lower_bound(pass.next_ticket);
  if (next == ledger_.queue().end()) {
    PAWL_SOMETIMES("commit.queue-is-drained-over-several-entries", pass.has_backlog);
    ledger_.set_backlog(pass.has_backlog);
    progress_.pass.reset();
    return false;
  }
  const Claimant<QueuedRequest>& waiting = next->second;
  const bool is_blocked =
      pass.blocked.overlaps(waiting.spans) || meets_a_hold(*waiting->request, waiting.spans) ||
      (waits_for_queued_reads(*waiting->request, context_) && pass.blocked_reads.overlaps(waiting.spans));
  const bool is_deferred = !is_blocked && is_limited &&
                           (pass.allowed == 0 || (!has_work_to_spare() && is_costly(*waiting->request)));
  pass.has_backlog = pass.has_backlog || is_deferred;
  pass.next_ticket = is_deferred && pass.allowed == 0 ? UINT64_MAX : waiting->ticket + 1;
  if (is_blocked || is_deferred) {
    const bool is_read = request_as<LoggedRead>(*waiting->request) != nullptr;
    (is_read ? pass.blocked_reads : pass.blocked).add(ledger_.waiting_spans(waiting.spans));
    return true;
  }
  --pass.allowed;
  const Claimant<QueuedRequest> ready = ledger_.dequeue(waiting->ticket);
  machine_.completions_.push_back({ready->ticket, run(*ready->request)});
  return true;
}

void Participant::refuse_queued(std::uint64_t ticket, Outcome outcome) {
  machine_.completions_.push_back({ledger_.dequeue(ticket)->ticket, std::move(outcome)});
  progress_.has_released = true;
}

Claimant<Hold> Participant::release(std::uint64_t number) {
  progress_.has_released = true;
  machine_.keys_->lifetimes().hold_released();
  // Watches may have been waiting at this hold's timestamp.
  machine_.keys_->add_news("");
  for (const std::string& space : machine_.keys_->ranged_spaces()) machine_.keys_->add_news(space);
  return ledger_.release(number);
}

bool Participant::release_all_of(const Abandon& owner) {
  const std::size_t before = ledger_.holds().size();
  for (auto next = ledger_.holds().begin(); next != ledger_.holds().end();) {
    const Claimant<Hold>& hold = (next++)->second;
    // A client can name the owner of a pin, and must not reach a prepared transaction that way.
    const bool is_same_kind = (hold->expires_ns != 0) == (owner.node == 0);
    const Prepare& it = *hold->prepare;
    if (is_same_kind && owner == Abandon{it.node, it.boot_id, it.owner}) release(hold->number);
  }
  return ledger_.holds().size() != before;
}

Hold Participant::new_hold(const Prepare& prepare) {
  Hold hold{.number = ledger_.take_number(),
            .prepare = prepare,
            .now_ns = context_.now.ns,
            .wall_ns = context_.wall.ns,
            .timestamp = machine_.keys_->next_timestamp(context_.wall),
            .is_isolated = ledger_.is_isolated(),
            .wall_lead_ns = context_.wall_lead.ns,
            .number_floor = machine_.keys_->number_floor()};
  std::set<std::string_view> roots;
  for (const machine::Branch branch : machine::kBranches)
    for (const machine::Step& step : steps_of(*prepare.part, branch))
      if (!std::holds_alternative<machine::StoreOperation>(step))
        roots.insert(std::visit([](const auto& it) { return machine::root_of(it.name); }, step));
  for (const std::string_view root : roots)
    hold.counters.push_back({std::string(root), machine_.counter_of(root)});
  return hold;
}

Outcome Participant::execute(const Prepare& prepare) {
  if (prepare.replaces != 0 && !ledger_.holds().contains(prepare.replaces)) return aborted();
  if (!ranges::owns_all(*machine_.keys_, *prepare.part)) return std::unexpected(ranges::moved());
  if (auto refusal = prepare.may_refuse ? refuse_if_doomed(machine_, *prepare.part) : std::nullopt)
    return *std::move(refusal);
  Hold hold =
      prepare.replaces == 0 ? new_hold(prepare) : std::get<Hold>(release(prepare.replaces).row.record->value);
  if (prepare.replaces != 0) {
    const Spans spans = ledger_.footprint(prepare);
    if (ledger_.conflicts(spans)) return aborted();
    // Reads of keys that the hold did not write have moved past its timestamp. A copy of this message adds no
    // key, and so keeps the timestamp that the coordinator already has.
    if (ledger_.is_isolated() && written_spans(spans) != written_spans(ledger_.footprint(*hold.prepare)))
      hold.timestamp = machine_.keys_->next_timestamp(context_.wall);
    hold.prepare = prepare;
    hold.is_isolated = ledger_.is_isolated();
  }
  if (!context_.former().omits_level_of_hold) hold.level = context_.rules.level;
  Vote vote = vote_on(hold);
  if (machine_.keys_->work().is_exhausted()) return std::unexpected(store::too_much_work());
  PAWL_FAULT_POINT("commit.part-is-prepared", prepare.replaces == 0);
  PAWL_FAULT_POINT("commit.part-is-prepared-again", prepare.replaces != 0);
  ledger_.add(std::move(hold));
  return reply({std::move(vote)});
}

Vote Participant::vote_on(const Hold& hold) {
  using Standing = machine::StateMachine::Standing;
  const Prepare& prepare = *hold.prepare;
  Vote vote{.number = hold.number, .timestamp = hold.timestamp};
  if (prepare.replaces == 0) {
    const Standing standing = machine_.standing_of(prepare.guard, context_);
    vote.guard_ended = standing == Standing::IsOver;
    if (standing != Standing::Holds)
      vote.fenced = machine::StateMachine::refuse_unguarded(*prepare.guard, standing);
    // The guard check may have ended a session, whose keys must be gone before the part is tried.
    machine_.clean_up(context_);
    machine_.remove_orphans();
  }
  const auto& conditions = prepare.part->conditions;
  for (std::uint32_t at = 0; at < conditions.size() && !vote.failed_condition; ++at)
    if (!machine_.holds(conditions[at]) || machine_.keys_->work().is_exhausted()) vote.failed_condition = at;
  if (ledger_.is_isolated()) check_kinds(machine_, *prepare.part, vote);
  vote.then_branch = run_part(hold, machine::Branch::Then, store::kPendingTimestamp);
  if (prepare.part->else_steps)
    vote.else_branch = run_part(hold, machine::Branch::Else, store::kPendingTimestamp);
  if (prepare.transfer)
    vote.lifetimes = ranges::lifetimes_of({*machine_.keys_, machine_.sequences_, context_.now},
                                          prepare.transfer->space, vote);
  return vote;
}

/// With the pending timestamp the branch is rolled back. Every run of it gives the same numbers.
Trial Participant::run_part(const Hold& hold, machine::Branch branch, std::uint64_t timestamp) {
  // An unused partition key counts on from the group's floor, which other deletions may have raised.
  for (const auto& [root, counter] : hold.counters)
    if (!machine_.roots_.find(root) && machine_.counter_of(root) != counter)
      machine_.roots_.put(root, {.counter = counter});
  machine::ApplyContext as_prepared = context_;
  as_prepared.now = {hold.now_ns};
  as_prepared.wall = {hold.wall_ns};
  as_prepared.wall_lead = {hold.wall_lead_ns};
  // A new leader may not know yet that the level has risen.
  if (timestamp != store::kPendingTimestamp) {
    as_prepared.rules.level = std::max(context_.rules.level, hold.level);
    // A part that has voted must not meet a guard that its trial did not.
    if (hold.level < kSequenceGuardLevel)
      as_prepared.rules.level = std::min(as_prepared.rules.level, kSequenceGuardLevel - 1);
  }
  machine::StateMachine::PartRun part{.timestamp = timestamp,
                                      .is_trial = timestamp == store::kPendingTimestamp,
                                      .number_floor = hold.number_floor};
  // The trial of a former hold let the pending timestamp match its own writes, so the Finish must too.
  if (!hold.is_isolated) part.own_revision = store::kPendingTimestamp;
  Outcome outcome = machine_.run_branch(*hold.prepare->part, branch, as_prepared, &part);
  return {std::move(outcome), part.failed_step};
}

Outcome Participant::execute(const Decide& decide) {
  std::optional<machine::Asked> asked;
  if (decide.request_key) asked = machine::asked_under(decide.root, *decide.request_key, decide.fingerprint);
  // A stored response outranks whatever this attempt found, which the first attempt may have caused.
  std::optional<Outcome> instead = asked ? machine_.answered_.recognise(context_, *asked) : std::nullopt;
  PAWL_SOMETIMES("commit.repetition-is-recognised", instead.has_value());
  const auto is_fenced = [&](const HoldId& it) { return ledger_.is_fenced({it.group, it.number}); };
  const bool has_lost_own_hold = decide.number != 0 && !ledger_.holds().contains(decide.number);
  if (!instead && (has_lost_own_hold || std::ranges::any_of(decide.others, is_fenced))) instead = aborted();
  const std::uint64_t timestamp = instead ? 0 : decide.timestamp;
  if (Outcome own = execute(Finish{decide.home, decide.number, timestamp, decide.took_else}); !own)
    return own;
  if (instead) return reply({Decided{std::move(instead)}});
  // Snapshots rely on the clock of the deciding group, even if that group has no part.
  machine_.keys_->advance_clock(timestamp);
  if (timestamp != 0)
    for (const HoldId& other : decide.others)
      ledger_.record({other.group, other.number, timestamp, decide.took_else});
  if (asked && decide.record) machine_.answered_.remember(context_, *asked, *decide.record);
  PAWL_FAULT_POINT("commit.then-branch-is-decided", timestamp != 0 && !decide.took_else);
  PAWL_FAULT_POINT("commit.else-branch-is-decided", timestamp != 0 && decide.took_else);
  return reply({Decided{}});
}

Outcome Participant::execute(const Finish& finish) {
  const auto found = ledger_.holds().find(finish.number);
  if (found == ledger_.holds().end()) return reply({Done{}});
  if (finish.timestamp != 0) {
    const Hold& hold = std::get<Hold>(found->second.row.record->value);
    // The hold stays, so that nobody sees the transaction without this part.
    if (finish.timestamp < hold.timestamp || !apply_part(hold, finish))
      return machine::refuse(ErrorCode::InvalidArgument, "the commit decision contradicts this group's vote");
    if (const auto& transfer = hold.prepare->transfer)
      ranges::apply_transfer(*machine_.keys_, *transfer, finish.timestamp, context_.now);
    machine_.keys_->advance_clock(finish.timestamp);
  }
  release(finish.number);
  return reply({Done{}});
}

bool Participant::apply_part(const Hold& hold, const Finish& finish) {
  const machine::Branch branch = finish.took_else ? machine::Branch::Else : machine::Branch::Then;
  const bool is_applied = run_part(hold, branch, finish.timestamp).outcome->has_value();
  if (hold.is_isolated || !ledger_.is_isolated()) return is_applied;
  report_if_stuck(hold, is_applied);
  return true;
}

Outcome Participant::execute(const Resolve& resolve) {
  const Ledger::HoldKey hold{resolve.group, resolve.number};
  const auto decision = ledger_.decisions().find(hold);
  PAWL_FAULT_POINT("commit.recovery-finds-a-decision", decision != ledger_.decisions().end());
  if (decision != ledger_.decisions().end()) return reply({decision->second});
  ledger_.fence(hold);
  return reply({Finish{.group = resolve.group, .number = resolve.number}});
}

Outcome Participant::execute(const Forget& forget) {
  for (const HoldId& hold : forget.holds) ledger_.forget({hold.group, hold.number});
  return reply({Done{}});
}

Outcome Participant::execute(const Abandon& abandon) {
  release_all_of(abandon);
  for (auto next = ledger_.queue().begin(); next != ledger_.queue().end();) {
    const Claimant<QueuedRequest>& waiting = (next++)->second;
    if (owner_of(*waiting->request) != abandon) continue;
    refuse_queued(waiting->ticket, aborted());
  }
  return reply({Done{}});
}

/// Starting at the hybrid time keeps revisions rising when a restore has lost later reservations.
Outcome Participant::execute(const ReserveRevisions& reserve) {
  const std::uint64_t after =
      std::max(ledger_.reserved_revision(), machine_.keys_->next_timestamp(context_.wall));
  ledger_.reserve_revisions_to(std::min(after + reserve.count, store::kTimestampMax));
  return reply({Done{}});
}

Outcome Participant::execute(const Pin& pin) {
  if (!ledger_.is_isolated()) hold_pin(pin);
  return reply({Done{}});
}

Outcome Participant::execute(const LoggedRead& read) {
  const auto* operation = std::get_if<machine::StoreOperation>(&*read.query);
  const std::uint64_t timestamp = operation == nullptr ? 0 : store::read_timestamp(*operation);
  // No later write may get a timestamp that this read covers.
  if (timestamp <= read.known_timestamp ||
      std::cmp_less_equal(timestamp, machine::microsecond_of(context_.wall)))
    machine_.keys_->advance_clock(timestamp);
  return machine_.read(*read.query, context_.now);
}

/// Leaders answer these without the log.
Outcome Participant::execute(const Probe& /*probe*/) { return reply({Vote{.busy = true}}); }

}  // namespace pawl::commit
