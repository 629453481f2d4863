#include "core/transactions/optimistic.h"

#include <algorithm>
#include <set>
#include <span>

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"
#include "core/machine/requests/request_key.h"
#include "core/machine/responses.h"
#include "core/machine/store/ephemeral.h"
#include "core/machine/store/fields.h"
#include "core/machine/validate.h"
#include "core/transactions/step_traits.h"

namespace pawl::transactions {
namespace {

using machine::Step;
using store::request_as;

/// Leaves room for a receipt with the longest key.
constexpr std::size_t kWorkBytesMax = kTransactionBytesMax - 2 * store::kKeySizeMax;
constexpr std::size_t kContentBytesMax = 64U << 20U;
const tunable::Limit kKeptValueBytesMax({"limit.values-of-a-kept-transaction", 4U << 20U, 1, 4});
const tunable::Limit kKeptWrittenBytesMax({"limit.written-values-of-a-kept-transaction", 48U << 20U, 1, 40});
/// Not sizeof, which differs between builds.
constexpr std::size_t kRecordBytes = 640;
constexpr std::size_t kItemBytes = 320;

std::unexpected<Error> changed_since_read() {
  return conflict("a key or sequence has changed since the transaction read it; nothing was changed");
}

Error too_large() {
  return {ErrorCode::Exhausted, "the transaction's writes and the names that it read exceed 2 MiB: split it"};
}

std::size_t added_bytes(const machine::Transaction& addition) {
  return size_without_gaps(addition) - size_without_gaps(machine::Transaction{});
}

machine::Valid check_step(const Step& step) {
  if (store::is_ephemeral(step))
    return machine::invalid(
        "an interactive transaction cannot use ephemeral keys: send all steps in one transaction request");
  if (request_as<store::Receipt>(step) != nullptr) return machine::invalid("a receipt cannot be a step here");
  const auto* set = request_as<store::SetKeyRequest>(step);
  if ((set != nullptr && set->sequential) || name_of(step).space == store::kStreamSpace)
    return machine::invalid(
        "streams and sequential keys need a conditional transaction, not an interactive one");
  auto valid = machine::validate(machine::Request{.key = {}, .operation = machine::Transaction{{}, {step}}});
  constexpr std::string_view kPosition = "step 1: ";
  if (!valid && valid.error().detail.starts_with(kPosition)) valid.error().detail.erase(0, kPosition.size());
  const auto names_revision = [](const auto& it) {
    if constexpr (requires { it.as_of + it.revision; }) return it.revision != 0;
    return false;
  };
  return has_request(step, names_revision) ? machine::invalid("a step cannot read at another revision")
                                           : valid;
}

}  // namespace

std::expected<Optimistic, Error> Optimistic::resume(const State& state) {
  Optimistic result(state.snapshot);
  if (auto status = result.extend(state); !status) return std::unexpected(status.error());
  return result;
}

Optimistic::Status Optimistic::extend(const State& addition) {
  state_.last_number = addition.last_number;
  Status status;
  for (const machine::Condition& condition : addition.work.conditions)
    if (status) status = add_condition(condition);
  for (const Step& write : addition.work.steps)
    if (status)
      status = name_of(write).key.empty() ? machine::invalid("a write has no key") : check_step(write);
  if (status) status = add_writes(addition.work.steps);
  if (!status || addition.work.conditions.empty()) return status;
  machine::Transaction reads{addition.work.conditions, {store::operation({store::Receipt{.key = "any"}})}};
  return machine::validate(machine::Request{.key = {}, .operation = std::move(reads)});
}

Optimistic::Status Optimistic::add_blind_sets(const std::vector<Step>& sets) {
  const auto is_allowed = [](const Step& step) {
    return is_blind(step) && !request_as<store::SetKeyRequest>(step)->append_number;
  };
  if (!std::ranges::all_of(sets, is_allowed))
    return machine::invalid("the steps of a commit can only be sets that read nothing: execute the others");
  return extend({.work = {{}, sets}, .last_number = state_.last_number});
}

Optimistic::State Optimistic::since(Extent earlier) const {
  const auto conditions = std::span(state_.work.conditions).subspan(earlier.conditions);
  const auto steps = std::span(state_.work.steps).subspan(earlier.steps);
  return {.work = {{conditions.begin(), conditions.end()}, {steps.begin(), steps.end()}},
          .last_number = state_.last_number};
}

void Optimistic::forget_large_values() {
  const auto forget = [&](Record& record) {
    record.loaded = Loaded::Nothing;
    set_content(record, {}, 0);
  };
  // This looks at every record, so it waits until enough has been read since the last time.
  if (kKeptValueBytesMax.is_exceeded_by(content_bytes_ - std::min(content_bytes_, written_bytes_))) {
    for (auto& [name, record] : records_)
      if (record.writes.empty()) forget(record);
    for (auto& [name, record] : records_)
      if (kKeptWrittenBytesMax.is_exceeded_by(content_bytes_)) forget(record);
    written_bytes_ = content_bytes_;
  }
  kept_bytes_ = content_bytes_;
}

std::size_t Optimistic::memory_bytes() const {
  // A record repeats its name, its conditions and its writes.
  const std::size_t items = state_.work.conditions.size() + state_.work.steps.size();
  return 3 * work_bytes_ + content_bytes_ + records_.size() * kRecordBytes + items * kItemBytes;
}

Optimistic::Progress Optimistic::execute(const Step& step, WallTime now) {
  const auto dispatch = [&]() -> Progress {
    if (const auto* set = request_as<store::SetKeyRequest>(step); set != nullptr && set->append_number)
      return execute_numbered(*set, now);
    if (auto valid = check_step(step); !valid) return valid.error();
    if (const auto* scan = request_as<store::ScanKeysRequest>(step)) return execute_scan(*scan, now);
    if (const auto* range = request_as<store::DeleteRangeRequest>(step))
      return execute_delete_range(*range, now);
    return execute_on_name(step, now);
  };
  Progress progress = dispatch();
  if (const auto* query = std::get_if<machine::Query>(&progress))
    pending_read_ = *query;
  else
    scan_.reset();
  return progress;
}

std::vector<machine::Query> Optimistic::first_reads(std::span<const Step> steps) const {
  std::vector<machine::Query> reads;
  std::set<Name> names;
  const Record unknown;
  for (const Step& step : steps) {
    const auto* set = request_as<store::SetKeyRequest>(step);
    const Name name = name_of(step);
    if (name.key.empty() || (set != nullptr && set->append_number) || !names.insert(name).second ||
        is_blind(step) || !check_step(step))
      continue;
    const auto record = records_.find(name);
    if (auto read = next_read(name, record == records_.end() ? unknown : record->second);
        read && request_as<store::GetKeyRequest>(*read) != nullptr)
      reads.push_back(*std::move(read));
  }
  return reads;
}

std::expected<machine::StepAnswer, Error> Optimistic::run(
    const Step& step, WallTime now, const std::function<machine::Outcome(machine::Query)>& read) {
  while (true) {
    Progress progress = execute(step, now);
    if (auto* answer = std::get_if<machine::StepAnswer>(&progress)) return std::move(*answer);
    if (auto* error = std::get_if<Error>(&progress)) return std::unexpected(std::move(*error));
    if (auto status = supply(read(std::get<machine::Query>(std::move(progress)))); !status)
      return std::unexpected(status.error());
  }
}

Optimistic::Progress Optimistic::execute_on_name(const Step& step, WallTime now) {
  const Name name = name_of(step);
  Record& record = records_[name];
  record.needs_current = record.needs_current || needs_current(step);
  const bool skips_read = is_blind(step) && next_read(name, record);
  if (!skips_read) {
    if (auto progress = load(name, record, now)) return *std::move(progress);
    note_use(step, record);
  }
  auto result = preview(step, skips_read ? Content{} : record.content, now, level_);
  if (!result) return result.error();
  if (result->written) {
    if (auto added = add_writes({unconditional(step)}); !added) return added.error();
    const bool only_advances =
        record.content.sequence && !std::holds_alternative<machine::SequenceAlter>(step);
    if (result->written->sequence && !only_advances) record.defined_in = part_;
    set_content(record, *std::move(result->written), record.writes.size());
  }
  if (const auto* reserved = std::get_if<machine::Reserved>(&result->answer))
    state_.last_number = reserved->first;
  return std::move(result->answer);
}

void Optimistic::note_use(const Step& step, Record& record) {
  // On its own, this part would not know of the sequence, and only its commit would fail.
  const bool fails_early = is_blind(step) && record.content.sequence && record.used_in != part_;
  record.used_in = part_;
  if (!savepoint_) return;
  savepoint_->is_affected = savepoint_->is_affected || fails_early;
  if (std::holds_alternative<machine::StoreOperation>(step)) return;
  // An uncommitted write leaves a provisional revision. The numbers that follow it are exact.
  const auto saved = savepoint_->records.find(name_of(step));
  const Record& before = saved == savepoint_->records.end() ? record : saved->second;
  const bool only_takes_numbers = std::holds_alternative<machine::SequenceReserve>(step);
  if (!before.writes.empty() && (!only_takes_numbers || before.defined_in != 0))
    savepoint_->is_affected = true;
}

Optimistic::Progress Optimistic::execute_numbered(store::SetKeyRequest set, WallTime now) {
  if (std::string error = check_limits(store::Step{set}); !error.empty())
    return Error{ErrorCode::InvalidArgument, std::move(error)};
  if (!state_.last_number)
    return Error{ErrorCode::InvalidArgument,
                 "append_number requires an earlier step that takes a number from a sequence"};
  set.key = store::numbered_key(set, *state_.last_number);
  set.append_number = false;
  set.digits = 0;
  const Step step = store::operation({set});
  if (auto valid = check_step(step); !valid) return valid.error();
  Progress progress = execute_on_name(step, now);
  if (auto* answer = std::get_if<machine::StepAnswer>(&progress)) {
    store::WriteReply reply = *store::reply_as<store::WriteReply>(*answer);
    reply.key = set.key;
    *answer = store::result({std::move(reply)});
  }
  return progress;
}

Optimistic::Progress Optimistic::execute_scan(const store::ScanKeysRequest& request, WallTime now) {
  if (auto progress = load_range(request, now)) return *std::move(progress);
  if (const std::vector<store::KeyValue>& found = scan_->reply().entries; !found.empty())
    empty_range_ = {request.space, store::range_of(request).start, found.front().key};
  return machine::StepAnswer(store::result({scan_->reply()}));
}

Optimistic::Progress Optimistic::execute_delete_range(const store::DeleteRangeRequest& request,
                                                      WallTime now) {
  const store::ScanKeysRequest scan{.space = request.space,
                                    .prefix = request.prefix,
                                    .start = request.start,
                                    .end = request.end,
                                    .limit = UINT32_MAX,
                                    .omit_values = !request.return_previous};
  if (auto progress = load_range(scan, now)) return *std::move(progress);
  const store::ScanKeysReply& found = scan_->reply();
  if (!found.next.empty()) return too_large();
  std::vector<Step> deletions;
  deletions.reserve(found.entries.size());
  for (const store::KeyValue& entry : found.entries)
    deletions.emplace_back(
        store::operation({store::DeleteKeyRequest{.space = request.space, .key = entry.key}}));
  if (auto added = add_writes(deletions); !added) return added.error();
  store::DeleteRangeReply reply{.deleted = deletions.size()};
  if (request.return_previous) reply.previous = found.entries;
  return machine::StepAnswer(store::result({std::move(reply)}));
}

std::optional<machine::Query> Optimistic::next_read(const Name& name, const Record& record) const {
  // What an earlier part has overwritten is read all the same, because this part needs the right to read it.
  if (record.overwritten_in == part_ || record.loaded == Loaded::Current) return std::nullopt;
  if (record.loaded == Loaded::Snapshot && !record.needs_current) return std::nullopt;
  if (record.loaded == Loaded::SequenceEntry) return machine::SequenceGet{name.key};
  const std::uint64_t as_of = record.loaded == Loaded::Nothing ? state_.snapshot : 0;
  return store::operation(
      {store::GetKeyRequest{.space = name.space, .key = name.key, .as_of = as_of, .include_sequence = true}});
}

std::optional<Optimistic::Progress> Optimistic::load(const Name& name, Record& record, WallTime now) {
  if (content_bytes_ > kContentBytesMax + kept_bytes_) {
    has_overflowed_ = true;
    return Error{ErrorCode::Exhausted, "the transaction uses more than 64 MiB of values: split it"};
  }
  if (auto query = next_read(name, record)) return *std::move(query);
  while (record.applied < record.writes.size()) {
    const auto result = preview(record.writes[record.applied], record.content, now, level_);
    if (!result) return result.error();
    set_content(record, result->written.value_or(record.content), record.applied + 1);
  }
  return std::nullopt;
}

std::optional<Optimistic::Progress> Optimistic::load_range(const store::ScanKeysRequest& request,
                                                           WallTime now) {
  if (!scan_) {
    store::ScanKeysRequest rest = request;
    store::KeyRange range = store::range_of(request);
    if (empty_range_ && empty_range_->space == request.space && empty_range_->start <= range.start &&
        range.start < empty_range_->end && range.contains(empty_range_->end)) {
      PAWL_SOMETIMES("transaction.scan-skips-an-empty-range");
      rest.start = range.start = empty_range_->end;
    }
    MergedScan::Overlay overlay;
    // The page ends before any later write, and only a count needs all of them.
    std::uint64_t room = request.count ? UINT64_MAX : MergedScan::limit_of(request);
    for (auto it = records_.lower_bound({request.space, range.start}); it != records_.end(); ++it) {
      auto& [name, record] = *it;
      if (name.space != request.space || !range.contains(name.key)) break;
      if (record.writes.empty()) continue;
      if (auto progress = load(name, record, now)) return progress;
      overlay[name.key] = record.content.sequence ? std::nullopt : record.content.entry;
      if (overlay[name.key] && room-- == 0) break;
    }
    scan_.emplace(std::move(rest), std::move(overlay));
  }
  if (scan_->is_complete()) return std::nullopt;
  store::ScanKeysRequest page = scan_->next_request();
  page.as_of = state_.snapshot;
  // A range is validated by timestamp, and a named space's revisions are not timestamps.
  if (page.as_of == 0 && !store::spans_groups(page.space)) {
    page.as_of = scan_timestamps_[page.space];
    if (page.as_of == 0)
      return machine::Query(store::operation({store::GetSpaceRequest{.space = page.space}}));
  }
  return machine::Query(store::operation({std::move(page)}));
}

Optimistic::Status Optimistic::supply(const machine::Outcome& outcome) {
  PAWL_CHECK(pending_read_.has_value());
  Status status = accept(*std::exchange(pending_read_, std::nullopt), outcome);
  if (!status) scan_.reset();
  return status;
}

Optimistic::Status Optimistic::accept(const machine::Query& query, const machine::Outcome& outcome) {
  if (!outcome) {
    const ErrorCode code = outcome.error().code;
    if (code == ErrorCode::Compacted)
      return conflict("the transaction's snapshot has been compacted; nothing was changed");
    // The sequence has gone between its two reads.
    if (code == ErrorCode::NotFound || code == ErrorCode::WrongType) return changed_since_read();
    return std::unexpected(outcome.error());
  }
  if (!machine::fits(query, *outcome))
    return std::unexpected(Error{ErrorCode::NotLeader, "the leader sent a response of the wrong type"});
  if (const auto* get = request_as<store::GetKeyRequest>(query))
    return accept_key(*get, *store::reply_as<store::GetKeyReply>(*outcome));
  if (const auto* scan = request_as<store::ScanKeysRequest>(query)) {
    const auto& page = *store::reply_as<store::ScanKeysReply>(*outcome);
    return add_condition(comparison(scan_->add_page(page), store::Target::UnchangedSince,
                                    scan->as_of != 0 ? scan->as_of : page.revision));
  }
  if (const auto* space = request_as<store::GetSpaceRequest>(query)) {
    scan_timestamps_[space->space] = store::reply_as<store::SpaceReply>(*outcome)->timestamp;
    return {};
  }
  return accept_sequence(std::get<machine::Found>(*outcome).sequence);
}

Optimistic::Status Optimistic::accept_key(const store::GetKeyRequest& get, const store::GetKeyReply& reply) {
  const bool is_sequence = reply.entry && reply.entry->is_sequence;
  const std::uint64_t revision = reply.entry && !is_sequence ? reply.entry->revision : 0;
  const store::KeyCompare key{.space = get.space, .key = get.key};
  // Unlike "is missing", "is unchanged" cannot become true again and let a delayed copy of a refused commit
  // in.
  Status status = add_condition(revision == 0 && state_.snapshot != 0
                                    ? comparison(key, store::Target::UnchangedSince, state_.snapshot)
                                    : comparison(key, store::Target::Revision, revision));
  if (status && !reply.entry && get.as_of == 0 && get.space.empty() && machine::validate_name(get.key, {}))
    status = add_condition(machine::SequenceStands{.name = get.key});
  if (!status) return status;
  Record& record = records_[{get.space, get.key}];
  record.loaded = get.as_of != 0 ? Loaded::Snapshot : Loaded::Current;
  if (is_sequence) record.loaded = Loaded::SequenceEntry;
  set_content(record, {.entry = reply.entry}, 0);
  return {};
}

/// Of the entry that was read before, only the time to live is kept: the sequence may have advanced since.
Optimistic::Status Optimistic::accept_sequence(const machine::Sequence& sequence) {
  Record& record = records_[{"", sequence.name}];
  std::optional<store::KeyValue> entry = record.content.entry;
  if (!entry || entry->create_revision != sequence.incarnation) return changed_since_read();
  Status status =
      add_condition(machine::SequenceStands{sequence.name, sequence.incarnation, sequence.revision});
  if (!status) return status;
  entry->value = Bytes(std::to_string(sequence.current));
  entry->size = entry->value.size();
  entry->revision = sequence.revision;
  record.loaded = Loaded::Current;
  set_content(record, {std::move(entry), sequence}, 0);
  return {};
}

Optimistic::Status Optimistic::add_condition(const machine::Condition& condition) {
  const Name name = name_of(condition);
  // The ranges of a space share the record of the empty key, which remembers the latest one.
  Record& record = records_[name];
  auto& earlier = std::holds_alternative<machine::StoreCondition>(condition) ? record.key_condition
                                                                             : record.sequence_condition;
  if (earlier == condition) return {};
  if (earlier && !name.key.empty()) return changed_since_read();
  if (auto status = reserve_bytes({{condition}, {}}); !status) return status;
  earlier = state_.work.conditions.emplace_back(condition);
  return {};
}

Optimistic::Status Optimistic::add_writes(const std::vector<Step>& writes) {
  if (auto status = reserve_bytes({{}, writes}); !status) return status;
  for (const Step& write : writes) {
    const Name name = name_of(write);
    Record& record = records_[name];
    if (savepoint_) savepoint_->records.try_emplace(name, record);
    if (empty_range_ && empty_range_->space == name.space && name.key >= empty_range_->start &&
        name.key < empty_range_->end && request_as<store::DeleteKeyRequest>(write) == nullptr)
      empty_range_->end = name.key;
    record.needs_current = record.needs_current || needs_current(write);
    if (overwrites(write)) {
      record.overwritten_in = part_;
      record.writes.clear();
      set_content(record, {}, 0);
    }
    record.writes.push_back(write);
    state_.work.steps.push_back(write);
  }
  return {};
}

Optimistic::Status Optimistic::reserve_bytes(const machine::Transaction& addition) {
  const std::size_t bytes = added_bytes(addition);
  if (work_bytes_ + bytes > kWorkBytesMax) {
    has_overflowed_ = true;
    return std::unexpected(too_large());
  }
  work_bytes_ += bytes;
  return {};
}

void Optimistic::set_content(Record& record, Content content, std::size_t applied) {
  if (record.content.entry) content_bytes_ -= record.content.entry->value.size();
  if (content.entry) content_bytes_ += content.entry->value.size();
  record.content = std::move(content);
  record.applied = applied;
}

void Optimistic::set_savepoint() {
  savepoint_ = Savepoint{state_.work.steps.size(), state_.last_number};
  ++part_;
  empty_range_.reset();
}

void Optimistic::roll_back() {
  PAWL_CHECK(savepoint_.has_value());
  empty_range_.reset();
  for (auto& [name, before] : std::exchange(savepoint_->records, {})) {
    Record& record = records_.at(name);
    set_content(record, before.content, before.applied);
    record = std::move(before);
  }
  for (std::vector<Step>& steps = state_.work.steps; steps.size() > savepoint_->step_count; steps.pop_back())
    work_bytes_ -= added_bytes({{}, {steps.back()}});
  state_.last_number = savepoint_->last_number;
}

std::size_t Optimistic::value_size(const Name& name) const {
  const auto record = records_.find(name);
  if (record == records_.end()) return 0;
  const std::optional<store::KeyValue>& entry = record->second.content.entry;
  return entry ? entry->value.size() : 0;
}

bool Optimistic::holds_sequence(const Name& name) const {
  const auto record = records_.find(name);
  return record != records_.end() && record->second.content.sequence.has_value();
}

}  // namespace pawl::transactions
