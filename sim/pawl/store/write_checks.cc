#include "sim/pawl/store/write_checks.h"

#include <fmt/format.h>

#include "core/machine/requests/asked.h"
#include "core/machine/store/operations.h"
#include "sim/pawl/model/replays.h"
#include "sim/pawl/model/roots.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/cluster_state.h"
#include "sim/pawl/store/refusals.h"

namespace pawl::sim {
namespace {

/// Without what a leader adds.
machine::Operation as_sent(machine::Operation operation) {
  if (auto* renew = std::get_if<machine::LockRenew>(&operation)) renew->is_generous = false;
  return operation;
}

}  // namespace

std::string WriteChecks::record_name(const machine::Request& request) {
  const store::Receipt* receipt = store::receipt_of(request.operation);
  return receipt == nullptr ? *request.key : fmt::format("{} {}", *request.key, model::root_of(receipt->key));
}

WriteChecks::Attempts& WriteChecks::attempts_of(const machine::Request& request) {
  Hasher hasher;
  hasher.add(machine::fingerprint(request));
  if (store::receipt_of(request.operation) != nullptr && request.key) hasher.add(record_name(request));
  const std::tuple identity{hasher.finish().low, request.guard ? request.guard->token : 0,
                            std::string(machine::sequence_name(request.operation)), request.key.value_or("")};
  return attempts_.try_emplace(identity, Attempts{findings_->now()}).first->second;
}

std::size_t WriteChecks::received(const machine::Request& request, std::uint64_t serial) {
  Attempts& attempts = attempts_of(request);
  if (attempts.received++ == 0) attempts.serial = serial;
  if (request.key && std::holds_alternative<machine::Transaction>(request.operation))
    transactions_[record_name(request)].insert_or_assign(
        machine::asked_by(request, machine::Edition::Current).fingerprint, request.operation);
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
    if (model::matches(result.outcome, response) && !std::exchange(result.is_taken, true)) return true;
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
  records_.try_emplace(record_name(request), as_sent(request.operation), std::move(outcome));
}

void WriteChecks::remember_read(const commit::Decide& decision) {
  if (!decision.request_key || !decision.record) return;
  auto found = transactions_.find(fmt::format("{} {}", *decision.request_key, decision.root));
  if (found == transactions_.end()) found = transactions_.find(*decision.request_key);
  if (found == transactions_.end() || !found->second.contains(decision.fingerprint))
    return findings_->violated(oracle::kSerializable, "a record is for a request that no client sent",
                               "record");
  if (!records_.try_emplace(found->first, found->second.at(decision.fingerprint), *decision.record).second)
    findings_->violated(oracle::kSerializable, "an idempotency key got a second record", "decided twice");
}

bool WriteChecks::is_replay(const machine::Request& request, const machine::Outcome& response) const {
  const auto is = [&](ErrorCode code) { return !response && response.error().code == code; };
  // KeyAges judges these.
  if (request.key && (is(ErrorCode::KeyExpired) || is(ErrorCode::KeyFromFuture) || is(ErrorCode::KeysFull)))
    return true;
  if (!is_remembered(request)) return false;
  const auto& [operation, outcome] = records_.at(record_name(request));
  const store::Receipt* first = store::receipt_of(operation);
  const store::Receipt* again = store::receipt_of(request.operation);
  const bool is_same = first != nullptr && again != nullptr ? first->fingerprint == again->fingerprint
                                                            : operation == as_sent(request.operation);
  if (!is_same) return is(ErrorCode::KeyReused);
  // The record of a large response keeps only that the request was done.
  if (response && !outcome && outcome.error().code == ErrorCode::AlreadyDone) return true;
  const auto* done = outcome ? std::get_if<machine::Transacted>(&*outcome) : nullptr;
  const bool took_else = done != nullptr && done->branch == machine::Branch::Else;
  return model::matches(outcome, model::without_marks(response)) ||
         (is(ErrorCode::AlreadyDone) && response.error().took_else == took_else &&
          may_be_shortened(outcome, answer_bytes_max_));
}

}  // namespace pawl::sim
