#pragma once
// The part of the client API (core/wire/api.h) that is about locks. Requests are written without what
// call_options.h writes.

#include "core/machine/operation.h"
#include "core/wire/call_options.h"
#include "core/wire/locks/api.pb.h"

namespace pawl::wire {

ApiAsk read_call(v1::AcquireRequest&& request);
ApiAsk read_call(v1::RenewRequest&& request);
ApiAsk read_call(v1::ReleaseRequest&& request);
ApiAsk read_call(v1::GetLockRequest&& request);
ApiAsk read_call(v1::AwaitRequest&& request);
ApiAsk read_call(v1::ListLocksRequest&& request);

void write_request(const machine::LockAcquire& from, v1::AcquireRequest& to);
void write_request(const machine::LockRenew& from, v1::RenewRequest& to);
void write_request(const machine::LockRelease& from, v1::ReleaseRequest& to);
void write_request(const machine::LockGet& from, v1::GetLockRequest& to);
void write_request(const machine::LockAwait& from, v1::AwaitRequest& to);
void write_request(const machine::LockList& from, v1::ListLocksRequest& to);

/// Whether it is held, or its caller stands in line.
void write_answer(const machine::Answer& answer, v1::LockReply& reply);
void write_answer(const machine::Released& answer, v1::ReleaseReply& reply);
void write_answer(const machine::LocksListed& answer, v1::ListLocksReply& reply);

machine::Lock read_lock(const v1::Lock& from);
machine::Answer read_locks(const v1::ListLocksReply& from);

}  // namespace pawl::wire
