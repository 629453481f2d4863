#include "sim/pawl/store/write_checks.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/machine/requests/asked.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/cluster_state.h"
#include "sim/pawl/store/refusals.h"
#include "sim/pawl/store/replays.h"

namespace pawl::sim {

std::span<const WriteChecks::Record> WriteChecks::records_of(const machine::Request& request) const {
  const auto found = request.key ? records_.find(model::record_id_of(request)) : records_.end();
  return found == records_.end() ? std::span<const Record>() : found->second;
}

WriteChecks::Attempts& WriteChecks::attempts_of(const machine::Request& request) {
  Hasher hasher;
  hasher.add(machine::fingerprint(request));
  if (store::receipt_of(request.operation) != nullptr && request.key)
    hasher.add(model::record_id_of(request).root);
  if (request.guard) hasher.add(request.guard->lock);
  const std::tuple identity{hasher.finish().low, request.guard ? request.guard->token : 0,
                            std::string(machine::sequence_name(request.operation)), request.key.value_or("")};
  return attempts_.try_emplace(identity, Attempts{findings_->now()}).first->second;
}

std::size_t WriteChecks::received(const machine::Request& request, std::uint64_t serial) {
  Attempts& attempts = attempts_of(request);
  if (attempts.received++ == 0) attempts.serial = serial;
  if (request.key && std::holds_alternative<machine::Transaction>(request.operation))
    transactions_[*request.key].insert_or_assign(machine::asked_by(request).fingerprint, request);
  return attempts.results.size();
}

void WriteChecks::count_end(const machine::Request& request) {
  Attempts& attempts = attempts_of(request);
  if (++attempts.ended <= attempts.received) return;
  findings_->violated(oracle::kRefused,
                      fmt::format("{}: executed or definitely refused {} times, but sent only {} times",
                                  to_text(node::Ask(request)), attempts.ended, attempts.received),
                      "more ends than attempts");
}

void WriteChecks::add_result(const machine::Request& request, const machine::Outcome& outcome) {
  attempts_of(request).results.push_back({outcome});
}

bool WriteChecks::take_result(const machine::Request& request, std::size_t earlier,
                              const machine::Outcome& response) {
  for (Result& result : std::span(attempts_of(request).results).subspan(earlier))
    if (model::matches(result.outcome, response) && (!std::exchange(result.is_taken, true) || request.key))
      return true;
  return false;
}

const machine::Outcome* WriteChecks::last_result(const machine::Request& request) {
  const std::vector<Result>& results = attempts_of(request).results;
  return results.empty() ? nullptr : &results.back().outcome;
}

void WriteChecks::remember(const machine::Request& request, machine::Outcome outcome) {
  if (!request.key) return;
  if (store::receipt_of(request.operation) != nullptr) {
    if (!outcome && outcome.error().code == ErrorCode::Conflict) return;
    if (outcome) std::get<machine::Transacted>(*outcome).answers.resize(1);
  }
  // A record may keep nothing of an error but its code.
  if (!outcome) outcome.error().revision = model::kAnyRevision;
  records_[model::record_id_of(request)].push_back({request, std::move(outcome)});
}

void WriteChecks::remember_read(const commit::Decide& decision) {
  if (!decision.request_key || !decision.record) return;
  const auto found = transactions_.find(*decision.request_key);
  if (found == transactions_.end() || !found->second.contains(decision.fingerprint))
    return findings_->violated(oracle::kSerializable, "a record is for a request that no client sent",
                               "record");
  const machine::Request& request = found->second.at(decision.fingerprint);
  if (has_used_up_key(request))
    findings_->violated(oracle::kSerializable, "an idempotency key got a second record", "decided twice");
  records_[model::record_id_of(request)].push_back({request, *decision.record});
}

bool WriteChecks::has_own_record(const machine::Request& request) const {
  return std::ranges::any_of(records_of(request),
                             [&](const Record& it) { return it.request.operation == request.operation; });
}

bool WriteChecks::is_retry(const machine::Request& request) const {
  const std::span<const Record> records = records_of(request);
  return !records.empty() && model::is_retry_of(records.back().request, request);
}

bool WriteChecks::has_used_up_key(const machine::Request& request) const {
  return !records_of(request).empty() && model::time_inside(*request.key);
}

bool WriteChecks::is_replay(const machine::Request& request, const machine::Outcome& response) const {
  const auto is = [&](ErrorCode code) { return !response && response.error().code == code; };
  // KeyAges judges these, and SerialOrder the decisions that they come from.
  if (request.key && (is(ErrorCode::KeyExpired) || is(ErrorCode::KeyFromFuture) || is(ErrorCode::KeysFull)))
    return true;
  return std::ranges::any_of(records_of(request), [&](const Record& record) {
    const machine::Outcome& outcome = record.outcome;
    if (!model::is_retry_of(record.request, request)) return is(ErrorCode::KeyReused);
    // The record of a large response keeps only that the request was done.
    if (response && !outcome && outcome.error().code == ErrorCode::AlreadyDone) return true;
    const auto* done = outcome ? std::get_if<machine::Transacted>(&*outcome) : nullptr;
    const bool took_else = done != nullptr && done->branch == machine::Branch::Else;
    return model::matches(outcome, model::without_marks(response)) ||
           (is(ErrorCode::AlreadyDone) && response.error().took_else == took_else &&
            may_be_shortened(outcome, answer_bytes_max_));
  });
}

}  // namespace pawl::sim
