#pragma once
// The client API of store.proto and core types, both ways.

#include <expected>

#include "core/wire/api.h"
#include "core/wire/store_messages.h"

namespace pawl::wire {

/// With the idempotency key and options inside the step.
std::expected<ApiAsk, WireError> read_call(v1::Step&& step);
std::expected<ApiAsk, WireError> read_call(v1::TxnRequest&& request);

/// The answer is that of a step.
void write_answer(const machine::Answer& answer, v1::StepResult& reply);
void write_answer(const machine::Transacted& answer, v1::TxnReply& reply);

}  // namespace pawl::wire
