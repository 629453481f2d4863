#include "sim/pawl/store/serial_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "core/base/marks.h"
#include "core/base/overloaded.h"
#include "core/machine/commit/ledger.h"
#include "core/machine/commit/operations.h"
#include "core/machine/ranges/routing.h"
#include "core/machine/store/key_table.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/refusals.h"
#include "sim/pawl/store/roots.h"

namespace pawl::sim {
namespace {

/// Calls `visit` with the name and result of each step that may have changed something.
void for_each_change(const machine::Operation& operation, const machine::Outcome& outcome,
                     const auto& visit) {
  if (!outcome) return;
  const auto* done = std::get_if<machine::Transacted>(&*outcome);
  if (done == nullptr) return visit(std::string(machine::sequence_name(operation)), *outcome);
  const auto steps = steps_of(std::get<machine::Transaction>(operation), done->branch);
  for (std::size_t at = 0; at < std::min(steps.size(), done->answers.size()); ++at)
    if (!std::holds_alternative<machine::SequenceGet>(steps[at]))
      visit(std::visit([](const auto& it) { return it.name; }, steps[at]), done->answers[at]);
}

void add_numbers(const machine::Operation& operation, const machine::Outcome& outcome,
                 model::ClusterChoices& choices) {
  if (!outcome && outcome.error().code == ErrorCode::Exhausted) choices.is_exhausted = true;
  for_each_change(operation, outcome, [&](const std::string& name, const auto& answer) {
    std::set<std::uint64_t>& numbers = choices.numbers[std::string(model::root_of(name))];
    const auto add = Overloaded{[&](const machine::Reserved& it) {
                                  // INCR on a key reports the key's revision.
                                  if (it.incarnation != 0) numbers.insert(it.revision);
                                },
                                [&](const machine::StoreResult& it) {
                                  const auto* step = store::reply_as<store::ImportReply>(it);
                                  if (step != nullptr && step->first_token != 0)
                                    numbers.insert(step->first_token);
                                },
                                [&](const auto& it) {
                                  if constexpr (requires { it.sequence; })
                                    numbers.insert(it.sequence.revision);
                                  if constexpr (requires { it.lock; }) numbers.insert(it.lock.token);
                                  if constexpr (requires { it.token; }) numbers.insert(it.token);
                                }};
    std::visit(add, answer);
  });
}

bool has_moved(const machine::StoreRow& row) {
  return store::is_ranged(row.space) && row.version->moved_revision() != 0;
}

/// The spaces whose horizon already shows a compaction that the model has yet to execute.
std::set<std::string> compacted_spaces(const GroupReplay::Step& step) {
  std::set<std::string> spaces;
  const auto add = [&](const GroupReplay::Executed& it) {
    const auto* compact = store::request_as<store::CompactRequest>(it.request.operation);
    if (it.outcome && compact != nullptr && compact->revision != 0) spaces.insert(compact->space);
    if (const auto* import = store::request_as<store::ImportRequest>(it.request.operation))
      spaces.insert(import->space);
  };
  if (step.request) add(*step.request);
  std::ranges::for_each(step.dequeued, add);
  return spaces;
}

}  // namespace

SerialOrder::SerialOrder(const node::Options& options, const Beginning& beginning, WriteChecks& writes,
                         Findings& findings)
    : findings_(&findings),
      writes_(&writes),
      state_{.keys = model::KeyHistory(options.groups),
             .objects = {model::Objects{.sequences = model::Sequences(beginning),
                                        .locks = model::LockState(options.locks_under_one_max),
                                        .counters = model::Counters(beginning)}},
             .visits_max = options.visits_max},
      progress_(options.groups, ProgressChecks(findings)) {
  for (GroupId group; group.value < options.groups; group = group.next()) {
    replays_.emplace_back(beginning.of_group(group, options.groups), options.locks_under_one_max);
    records_.emplace_back(beginning.next_order);
  }
}

void SerialOrder::apply(GroupId group, const Command* command, const LockObserver& observe) {
  group_ = group;
  observe_locks_ = observe;
  expired_claims_ = expired_keys_ = 0;
  const std::uint64_t requests_per_trim = tunable::value_of("limit.requests-per-trim");
  std::uint64_t steps = 0;
  std::uint64_t changes = count_history();
  replays_[group.value].apply(command, [&](const GroupReplay::Step& step) {
    for (const machine::StoreRow& row : step.versions)
      stored_[{has_moved(row) ? "#moved" : row.space, std::string(row.version->key())}].push_back(
          row.version);
    changes += step.versions.size();
    progress_[group.value].observe(step, command->rules);
    if (step.begins_entry) records_[group.value].begin_entry(moment(), step.entry_requests);
    if (step.begins_entry && command->outage.ns != 0) extend_leases();
    // An entry trims between its requests too, by the settings that were in force before this step.
    if (steps++ > requests_per_trim) follow_compactions(compacted_spaces(step));
    upcoming_ = step.dequeued;
    if (step.request) execute(*step.request);
    check_arrivals(step);
    expire_locks();
    expire_batches();
    expire_keys(step);
    for (const Executed& done : step.dequeued) {
      upcoming_ = upcoming_.subspan(1);
      execute(done);
      expire_keys(step);
    }
    for (const machine::StoreRow& row : step.versions) {
      if (!store::keeps_history(row.space)) continue;
      state_.horizons.try_emplace({row.space, group});
      if (!row.space.contains('#') && !has_moved(row))
        check_version({row.space, std::string(row.version->key())}, row.version);
    }
  });
  if (command == nullptr) return;
  follow_erased_spaces();
  follow_compactions({});
  check_history_size(changes - std::min(changes, count_history()));
  check_stale_expiries();
  if (!replay(group).machine().ledger().has_holds()) check_group_without_holds();
}

model::Moment SerialOrder::moment() const {
  const machine::ApplyContext& context = replay(group_).context();
  const auto& floors = state_.objects.back().number_floors;
  return {.now = context.now,
          .wall = context.wall,
          .retention = context.retention,
          .outage = context.outage,
          .clock = replay(group_).clock(),
          .number_floor = floors.contains(group_) ? floors.at(group_) : 0,
          .level = context.rules.level};
}

/// A token that is still to come has not ended: the refusal of its request is remembered.
bool SerialOrder::has_ended(const std::optional<machine::Guard>& guard) const {
  const model::Objects& objects = state_.objects.back();
  if (!guard || objects.locks.has_claim(*guard)) return false;
  const std::string root(model::root_of(guard->lock));
  // The group's counter already includes the numbers that the rest of this step takes.
  model::ClusterChoices later;
  for (const Executed& it : upcoming_) add_numbers(it.request.operation, it.outcome, later);
  const std::uint64_t issued = objects.counters.of(guard->lock).issued;
  const auto is_new = [&](std::uint64_t number) { return number > issued && number <= guard->token; };
  if (std::ranges::any_of(later.numbers[root], is_new)) return false;
  return guard->token <= replay(state_.keys.group_of({"", guard->lock})).machine().counter_of(root);
}

void SerialOrder::execute(const Executed& done) {
  if (!findings_->is_clean()) return;
  // It has left the queue without running, or has found no room there.
  const commit::Ledger& ledger = replay(group_).machine().ledger();
  if (!done.outcome && done.outcome.error().code == ErrorCode::Overloaded &&
      (done.ticket != 0 || ledger.is_queue_full()))
    return;
  if (ranges::is_moved(done.outcome)) return;
  if (!std::holds_alternative<machine::CommitOperation>(done.request.operation))
    return execute_in_group(done);
  if (!done.outcome) {
    if (done.outcome.error().code == ErrorCode::InvalidArgument)
      findings_->violated(oracle::kSerializable, "a commit message failed: " + to_text(done.outcome));
    return;
  }
  if (const auto* vote = commit::reply_as<commit::Vote>(*done.outcome); vote != nullptr && !vote->busy) {
    // A replaced part keeps its first moment.
    Prepared& part = prepared_.try_emplace({group_.value, vote->number}, Prepared{moment()}).first->second;
    // Its reply compares a deletion with the history's limit in the entry that replaced it.
    part.moment.retention = moment().retention;
    part.prepare = *commit::request_as<commit::Prepare>(done.request);
    part.vote = *vote;
    // By the model, not by the vote.
    part.vote.guard_ended = has_ended(part.prepare.guard);
  }
  if (const auto* decided = commit::reply_as<commit::Decided>(*done.outcome)) {
    const commit::Decide& decision = *commit::request_as<commit::Decide>(done.request);
    follow_record(decision, *decided);
    if (!decided->instead) decide(decision);
  }
}

std::uint64_t SerialOrder::timestamp_of(const std::string& name, const auto& answer) const {
  if (const auto* it = store::reply_as<store::WriteReply>(answer)) return it->timestamp;
  if (const auto* it = store::reply_as<store::DeleteRangeReply>(answer)) return it->timestamp;
  if (const auto* it = store::reply_as<store::ReceiptReply>(answer)) return it->timestamp;
  if (const auto* it = store::reply_as<store::ImportReply>(answer)) return it->timestamp;
  if (const auto* it = store::reply_as<store::AppendStreamReply>(answer)) return it->timestamp;
  if (const auto* it = store::reply_as<store::CreateStreamReply>(answer); it != nullptr && it->created)
    return replay(group_).machine().keys().clock();
  // INCR on a key does not report its timestamp.
  const auto* reserved = std::get_if<machine::Reserved>(&answer);
  const store::Version* version =
      reserved != nullptr && reserved->incarnation == 0 ? next_stored({"", name}) : nullptr;
  return version == nullptr ? 0 : version->timestamp;
}

bool SerialOrder::is_upcoming_write(std::uint64_t timestamp) const {
  bool is_found = false;
  for (const Executed& it : upcoming_) {
    for_each_change(it.request.operation, it.outcome, [&](const std::string&, const auto& answer) {
      const auto* range = store::reply_as<store::DeleteRangeReply>(answer);
      const auto* write = store::reply_as<store::WriteReply>(answer);
      if (range != nullptr && range->deleted != 0 && range->timestamp == timestamp) is_found = true;
      if (write != nullptr && write->applied && write->timestamp == timestamp) is_found = true;
    });
  }
  return is_found;
}

void SerialOrder::execute_in_group(const Executed& done) {
  const auto& [request, actual, ticket] = done;
  // A request ends the overdue holders of the locks that it names.
  expire_locks();
  const auto* release = std::get_if<machine::LockRelease>(&request.operation);
  // Leaders end leases, and split and move ranges, without being asked.
  if ((release == nullptr || !release->is_over) && !is_range_command(request)) writes_->count_end(request);
  writes_->add_result(request, actual);
  if (is_settled_by_key(done)) return;
  const bool has_lost_guard = has_ended(request.guard);
  if (is_range_command(request)) check_range_command(done);
  if (is_range_command(request) || exceeds_a_limit(state_, state_.serial(), request, actual)) {
    if (!has_lost_guard) remember(request, actual);
    return;
  }

  model::ClusterChoices choices{.moments = {{group_, moment()}},
                                .is_in_step = ticket == 0,
                                .has_failed_condition = !actual && actual.error().code == ErrorCode::Conflict,
                                .received = writes_->first_received(request)};
  // A renewal that was queued has waited for the holds, though a later request of this step may have a new
  // one.
  if (const auto* renew = std::get_if<machine::LockRenew>(&request.operation);
      renew != nullptr && ticket == 0)
    choices.is_lock_held = replay(group_).machine().ledger().holds_whole_root(model::root_of(renew->name));
  add_numbers(request.operation, actual, choices);
  for_each_change(request.operation, actual, [&](const std::string& name, const auto& answer) {
    // A receipt is the first step, and the model derives later revisions from its timestamp.
    if (choices.timestamp == 0 || store::receipt_of(request.operation) == nullptr)
      choices.timestamp = std::max(choices.timestamp, timestamp_of(name, answer));
  });
  model::Execution execution(state_, std::move(choices));
  const machine::Outcome expected = execution.run(request);
  if (!model::matches(expected, actual))
    return findings_->violated(
        oracle::kSerializable,
        fmt::format("group {} executed {} with the result {}; the model's result is {}", group_.value,
                    to_text(node::Ask(request)), to_text(actual), to_text(expected)),
        "result");
  if (!has_lost_guard) remember(request, actual);
  CommittedEntry entry{replay(group_).context().index, {&request, 1}, {&actual, 1}};
  if (actual) {
    commit(execution, &request);
    entry.holders = execution.holder_changes();
  }
  observe_locks_(entry);
}

bool SerialOrder::is_prepared(std::span<const commit::HoldId> holds) const {
  const auto is_known = [&](const commit::HoldId& hold) {
    const auto part = prepared_.find({hold.group, hold.number});
    return part != prepared_.end() &&
           (part->second.prepare.transfer || knows(attempt_of(part->second.prepare)));
  };
  if (std::ranges::all_of(holds, is_known)) return true;
  findings_->violated(oracle::kSerializable, "a decision names a part that no client's request has prepared",
                      "unknown part");
  return false;
}

void SerialOrder::decide(const commit::Decide& decision) {
  std::vector<commit::HoldId> holds = decision.others;
  if (decision.number != 0) holds.push_back({group_.value, decision.number});
  if (holds.empty()) return writes_->remember_read(decision);
  if (!is_prepared(holds)) return;
  const commit::Prepare& any = prepared_.at({holds.front().group, holds.front().number}).prepare;
  if (any.transfer) return move_range(*any.transfer, holds, decision.timestamp);
  const machine::Request& request = coordinated_.at(attempt_of(any));
  if (writes_->has_used_up_key(request))
    return findings_->violated(oracle::kSerializable, to_text(node::Ask(request)) + " was decided twice",
                               "decided twice");
  if (decision.record && exceeds_a_limit(state_, writes_->first_serial(request), request, *decision.record))
    return writes_->remember(request, *decision.record);

  model::ClusterChoices choices{
      .timestamp = decision.timestamp, .was_prepared = true, .received = writes_->first_received(request)};
  bool had_lost_guard = false;
  bool meets_import = false;
  for (const commit::HoldId& hold : holds) {
    const Prepared& part = prepared_.at({hold.group, hold.number});
    had_lost_guard = had_lost_guard || part.vote.guard_ended;
    meets_import = meets_import || (part.vote.fenced && !*part.vote.fenced &&
                                    part.vote.fenced->error().code == ErrorCode::Unsupported);
    choices.moments[{hold.group}] = part.moment;
    choices.has_failed_condition |= part.vote.failed_condition.has_value();
    if (const auto& trial = decision.took_else ? part.vote.else_branch : part.vote.then_branch)
      add_numbers(*part.prepare.part, *trial->outcome, choices);
  }
  // A group's refusal comes before another group's failed condition.
  if (meets_import) choices.has_failed_condition = false;
  if (!state_.objects.back().imports.empty() && decision.record && !*decision.record)
    choices.has_failed_condition = decision.record->error().code == ErrorCode::Conflict;
  model::Execution execution(state_, std::move(choices));
  const machine::Outcome expected = execution.run(request);
  if (decision.timestamp == 0 && expected) return;
  writes_->add_result(request, expected);
  // A token that was not issued at the vote may have been passed since. That refusal is still recorded.
  const bool has_lost_guard = has_ended(request.guard) && (had_lost_guard || !decision.record);
  // A refusal for lack of resources has no record.
  if (!has_lost_guard && (expected || decision.record)) writes_->remember(request, expected);
  if (decision.timestamp == 0) return;
  if (!expected)
    return findings_->violated(oracle::kSerializable,
                               fmt::format("{} committed, but the model's result is {}",
                                           to_text(node::Ask(request)), to_text(expected)),
                               "committed");
  PAWL_SOMETIMES("oracle.guarded-transaction-commits-across-groups", request.guard.has_value());
  ++commits_across_groups_;
  writes_->count_end(request);
  commit(execution, &request);
}

void SerialOrder::commit(model::Execution& execution, const machine::Request* request) {
  if (execution.commit()) return;
  findings_->violated(
      oracle::kSerializable,
      fmt::format("the timestamp of {} is not above that of an earlier read, watch or write of its keys",
                  request == nullptr ? "an expiry" : to_text(node::Ask(*request))),
      "timestamp");
}

}  // namespace pawl::sim
