#pragma once
// Locks and what is done with them as messages of operations.proto. Reading takes texts out of the message it
// is given.

#include <expected>

#include "core/machine/operation.h"
#include "core/wire/locks/operations.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

/// Without the name.
void write_lock_operation(const machine::LockAcquire& from, proto::LockOperation& to);
void write_lock_operation(const machine::LockRenew& from, proto::LockOperation& to);
void write_lock_operation(const machine::LockRelease& from, proto::LockOperation& to);
std::expected<machine::Operation, WireError> read_lock_operation(proto::LockOperation& from,
                                                                 std::string name);

void write_lock(const machine::Lock& from, proto::Lock& to);
machine::Lock read_lock(proto::Lock& from);

void write_guard(const machine::Guard& from, proto::Guard& to);
machine::Guard read_guard(proto::Guard& from);

void write_query(const machine::LockGet& from, proto::LockGet& to);
machine::LockGet read_query(proto::LockGet& from);
void write_query(const machine::LockAwait& from, proto::LockAwait& to);
machine::LockAwait read_query(proto::LockAwait& from);
void write_query(const machine::LockList& from, proto::LockList& to);
machine::LockList read_query(proto::LockList& from);

void write_answer(const machine::Locked& from, proto::Locked& to);
std::expected<machine::Locked, WireError> read_locked(proto::Locked& from);
void write_answer(const machine::LocksListed& from, proto::LocksListed& to);
std::expected<machine::LocksListed, WireError> read_locks(proto::LocksListed& from);

}  // namespace pawl::wire
