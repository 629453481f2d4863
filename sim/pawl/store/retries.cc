// Checks what a group does with idempotency keys against the model of its records.

#include <fmt/format.h>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"
#include "sim/pawl/render.h"
#include "sim/pawl/store/replays.h"
#include "sim/pawl/store/serial_order.h"
#include "sim/pawl/store/validity.h"

namespace pawl::sim {

bool SerialOrder::is_settled_by_key(const Executed& done) {
  const auto& [request, actual, ticket] = done;
  if (!request.key) return false;
  const model::IdempotencyRecords& records = records_[group_.value];
  const model::RecordId id = model::record_id_of(request);
  machine::Outcome expected = model::failure(ErrorCode::KeyReused);
  if (const auto* record = records.find(id)) {
    const bool is_retry =
        record->request ? model::is_retry_of(*record->request, request) : writes_->is_retry(request);
    if (is_retry)
      expected = model::replayed(request.operation, record->response, state_.objects.back().sequences);
  } else if (const auto code = records.refusal(moment(), id)) {
    expected = model::failure(*code);
  } else if (writes_->has_used_up_key(request)) {
    findings_->violated(oracle::kSerializable, to_text(node::Ask(request)) + " ran twice", "retry");
    return true;
  } else {
    PAWL_SOMETIMES("oracle.free-form-key-runs-again", writes_->has_own_record(request));
    return false;
  }
  if (!model::matches(expected, actual))
    findings_->violated(oracle::kSerializable,
                        fmt::format("{} got {}; by its idempotency key the model's result is {}",
                                    to_text(node::Ask(request)), to_text(actual), to_text(expected)),
                        "retry");
  return true;
}

void SerialOrder::remember(const machine::Request& request, const machine::Outcome& outcome) {
  if (!request.key) return;
  const model::RecordId id = model::record_id_of(request);
  // Any other request reports the revision of a key, or the floor of its group.
  const auto& counters = state_.objects.back().counters.all();
  const auto counter = counters.find(id.root);
  const bool is_known =
      counter != counters.end() && counter->second.is_in_use && model::is_without_keys(request);
  auto response = model::recorded_response(moment(), request, outcome,
                                           is_known ? counter->second.value : model::kAnyRevision);
  if (response) records_[group_.value].add(moment(), id, request, *std::move(response));
  writes_->remember(request, outcome);
}

/// What the record says is checked when a client gets it.
void SerialOrder::follow_record(const commit::Decide& decision, const commit::Decided& decided) {
  if (!decision.request_key) return;
  model::IdempotencyRecords& records = records_[group_.value];
  const model::RecordId id =
      model::record_id_of(*decision.request_key, decision.root, machine::root_in(decision.fingerprint));
  const machine::Outcome* instead = decided.instead ? &*decided.instead : nullptr;
  const auto is = [&](const machine::Outcome& it) {
    return instead != nullptr && model::matches(it, *instead);
  };
  bool is_right = false;
  if (const auto* record = records.find(id)) {
    is_right = is(record->response) || is(model::failure(ErrorCode::KeyReused));
  } else if (const auto code = records.refusal(moment(), id)) {
    is_right = is(model::failure(*code));
  } else {
    // A transaction that has lost a hold is aborted.
    is_right = instead == nullptr || is(model::failure(ErrorCode::Overloaded));
    if (instead == nullptr && decision.record) records.add(moment(), id, std::nullopt, *decision.record);
  }
  if (!is_right)
    findings_->violated(
        oracle::kSerializable,
        fmt::format("the decision under the idempotency key {:?} got {}, against the model's records", id.key,
                    instead == nullptr ? "through" : to_text(*instead)),
        "record of a decision");
}

}  // namespace pawl::sim
