#pragma once
// Sequences and what is done with them as messages of operations.proto. Reading takes texts out of the
// message it is given.

#include <expected>

#include "core/machine/operation.h"
#include "core/wire/sequences/operations.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

void write_parameters(const machine::SequenceParameters& from, proto::SequenceParameters& to);
void write_parameters(const machine::SequenceCreate& from, proto::SequenceParameters& to);
machine::SequenceParameters read_parameters(const proto::SequenceParameters& from);

void write_sequence(const machine::Sequence& from, proto::Sequence& to);
std::expected<machine::Sequence, WireError> read_sequence(proto::Sequence& from);

proto::OnMissing write_on_missing(machine::OnMissing from);
std::expected<machine::OnMissing, WireError> read_on_missing(proto::OnMissing from);

/// Without the name.
void write_alter(const machine::SequenceAlter& from, proto::SequenceAlter& to);
machine::SequenceAlter read_alter(const proto::SequenceAlter& from);

void write_create(const machine::SequenceCreate& from, proto::SequenceCreate& to);
std::expected<machine::SequenceCreate, WireError> read_create(proto::SequenceCreate& from);
void write_reserve(const machine::SequenceReserve& from, proto::SequenceReserve& to);
std::expected<machine::SequenceReserve, WireError> read_reserve(proto::SequenceReserve& from);
void write_query(const machine::SequenceList& from, proto::SequenceList& to);
machine::SequenceList read_query(proto::SequenceList& from);

void write_answer(const machine::Created& from, proto::Created& to);
std::expected<machine::Created, WireError> read_created(proto::Created& from);
void write_answer(const machine::Reserved& from, proto::Reserved& to);
machine::Reserved read_reserved(const proto::Reserved& from);
std::expected<machine::Found, WireError> read_found(proto::Found& from);
void write_answer(const machine::Listed& from, proto::Listed& to);
std::expected<machine::Listed, WireError> read_listed(proto::Listed& from);

}  // namespace pawl::wire
