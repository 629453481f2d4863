#pragma once
// The part of the client API (core/wire/api.h) that is about sequences. Requests are written without what
// call_options.h writes.

#include "core/machine/operation.h"
#include "core/wire/call_options.h"
#include "core/wire/pawl.pb.h"

namespace pawl::wire {

ApiAsk read_call(v1::CreateRequest&& request);
ApiAsk read_call(v1::NextRequest&& request);
ApiAsk read_call(v1::ReserveRequest&& request);
ApiAsk read_call(v1::GetRequest&& request);
ApiAsk read_call(v1::DeleteRequest&& request);
ApiAsk read_call(v1::ListRequest&& request);
ApiAsk read_call(v1::AlterRequest&& request);

void write_request(const machine::SequenceCreate& from, v1::CreateRequest& to);
void write_request(const machine::SequenceReserve& from, v1::NextRequest& to);
void write_request(const machine::SequenceReserve& from, v1::ReserveRequest& to);
void write_request(const machine::SequenceDelete& from, v1::DeleteRequest& to);
void write_request(const machine::SequenceAlter& from, v1::AlterRequest& to);
void write_request(const machine::SequenceGet& from, v1::GetRequest& to);
void write_request(const machine::SequenceList& from, v1::ListRequest& to);

/// The numbers in the answer to a Next or a Reserve; with `initial` that was a transaction.
const machine::Reserved& numbers_in(const machine::Answer& answer);

void write_answer(const machine::Created& answer, v1::CreateReply& reply);
void write_answer(const machine::Reserved& answer, v1::NextReply& reply);
void write_answer(const machine::Reserved& answer, v1::ReserveReply& reply);
void write_answer(const machine::Found& answer, v1::GetReply& reply);
void write_answer(const machine::Deleted& answer, v1::DeleteReply& reply);
void write_answer(const machine::Listed& answer, v1::ListReply& reply);
void write_answer(const machine::Found& answer, v1::AlterReply& reply);

machine::Sequence read_sequence(const v1::Sequence& from);
machine::Answer read_next(const v1::NextReply& next);
machine::Answer read_reserve(const v1::ReserveReply& reserve);
machine::Answer read_list(const v1::ListReply& list);

}  // namespace pawl::wire
