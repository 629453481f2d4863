#include "core/wire/store_api.h"

#include <utility>

#include "core/machine/store/operations.h"
#include "core/wire/conditions.h"
#include "core/wire/store_codec.h"

namespace pawl::wire {
namespace {

/// For messages that share their field numbers.
template <class To>
To converted(const google::protobuf::Message& from) {
  To to;
  to.ParseFromString(from.SerializeAsString());
  return to;
}

/// The step is not empty.
google::protobuf::Message& request_in(v1::Step& step) {
  return *v1::Step::GetReflection()->MutableMessage(
      &step, v1::Step::descriptor()->FindFieldByNumber(step.request_case()));
}

/// Every request of store.proto has the idempotency key and the options under TxnRequest's field numbers.
v1::TxnRequest envelope_of(const google::protobuf::Message& request) {
  const auto& fields = *request.GetReflection();
  const auto* key = request.GetDescriptor()->FindFieldByNumber(v1::TxnRequest::kIdempotencyKeyFieldNumber);
  const auto* options = request.GetDescriptor()->FindFieldByNumber(v1::TxnRequest::kOptionsFieldNumber);
  v1::TxnRequest envelope;
  if (key != nullptr && fields.HasField(request, key))
    envelope.set_idempotency_key(fields.GetString(request, key));
  if (options != nullptr && fields.HasField(request, options))
    *envelope.mutable_options() = static_cast<const v1::CallOptions&>(fields.GetMessage(request, options));
  return envelope;
}

std::expected<void, WireError> read_txn_steps(google::protobuf::RepeatedPtrField<v1::Step>& from,
                                              std::vector<machine::Step>& to) {
  for (v1::Step& each : from) {
    auto ask = read_call(std::move(each));
    if (!ask) return std::unexpected(ask.error());
    auto step = step_in(*std::move(ask));
    if (!step)
      return wrong(
          "a step cannot have its own idempotency key or guard, and `next` and `reserve` cannot have "
          "`initial`");
    to.push_back(*std::move(step));
  }
  return {};
}

}  // namespace

std::expected<ApiAsk, WireError> read_call(v1::Step&& step) {
  if (step.request_case() == v1::Step::REQUEST_NOT_SET)
    return wrong("Step.request is missing or from a newer version");
  if (static_cast<int>(step.request_case()) < v1::Call::kStoreFieldNumber) {
    // They could mean something else in a Call.
    step.DiscardUnknownFields();
    return read_call(converted<v1::Call>(step));
  }
  v1::TxnRequest envelope = envelope_of(request_in(step));
  store::Step value;
  if (!from_proto(step, value)) return wrong("Step: an enum value is unknown");
  machine::StoreOperation operation = store::operation(std::move(value));
  if (store::writes(operation)) return ask_of(envelope, std::move(operation));
  return query_of(envelope, std::move(operation));
}

std::expected<ApiAsk, WireError> read_store_call(const std::string& bytes) {
  v1::Step step;
  if (!step.ParseFromString(bytes) || static_cast<int>(step.request_case()) < v1::Call::kStoreFieldNumber)
    return wrong("Call.store is not a Step with a store operation");
  return read_call(std::move(step));
}

std::string write_store_call(const machine::StoreOperation& operation, v1::TransactRequest options) {
  v1::TxnRequest envelope;
  if (options.has_idempotency_key()) envelope.set_idempotency_key(options.idempotency_key());
  if (options.has_options()) envelope.mutable_options()->Swap(options.mutable_options());
  v1::Step step;
  to_proto(*operation.step, step);
  request_in(step).MergeFromString(envelope.SerializeAsString());
  return step.SerializeAsString();
}

std::expected<ApiAsk, WireError> read_call(v1::TxnRequest&& request) {
  machine::Transaction transaction;
  for (v1::TxnCondition& each : *request.mutable_conditions()) {
    store::KeyCompare compare;
    if (each.has_sequence()) {
      auto condition = read_condition(*each.mutable_sequence());
      if (!condition) return std::unexpected(condition.error());
      transaction.conditions.push_back(*std::move(condition));
    } else if (each.has_key() && from_proto(*each.mutable_key(), compare)) {
      transaction.conditions.emplace_back(store::condition(std::move(compare)));
    } else {
      return wrong("TxnCondition is empty or from a newer version");
    }
  }
  auto read = read_txn_steps(*request.mutable_steps(), transaction.steps);
  if (read && request.has_else_branch())
    read = read_txn_steps(*request.mutable_else_branch()->mutable_steps(), transaction.else_steps.emplace());
  if (!read) return std::unexpected(read.error());
  return ask_of(request, std::move(transaction));
}

void write_answer(const machine::Answer& answer, v1::StepResult& reply) {
  if (const auto* result = std::get_if<machine::StoreResult>(&answer))
    return to_proto(*result->result, reply);
  machine::Transacted one;
  machine::add_step_answer(machine::Answer(answer), one.answers);
  if (one.answers.empty()) one.answers.emplace_back(numbers_in(answer));
  v1::TxnReply written;
  write_answer(one, written);
  reply.Swap(written.mutable_results(0));
}

void write_answer(const machine::Transacted& answer, v1::TxnReply& reply) {
  reply.set_took_else(answer.branch == machine::Branch::Else);
  for (const machine::StepAnswer& each : answer.answers) {
    if (const auto* result = std::get_if<machine::StoreResult>(&each)) {
      to_proto(*result->result, *reply.add_results());
      continue;
    }
    v1::TransactReply written;
    write_answer(machine::Transacted{.answers = {each}}, written);
    *reply.add_results() = converted<v1::StepResult>(written.answers(0));
  }
}

}  // namespace pawl::wire
