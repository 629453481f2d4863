#pragma once
// Requests and queries as messages of operation.proto. Reading takes texts out of the message it is given.

#include <expected>

#include "core/machine/operation.h"
#include "core/node/ask.h"
#include "core/wire/operation.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

void write_transaction(const machine::Transaction& from, proto::Transaction& to);
std::expected<machine::Transaction, WireError> read_transaction(proto::Transaction& from);

void write_ask(const node::Ask& from, proto::Ask& to);
std::expected<node::Ask, WireError> read_ask(proto::Ask& from);

}  // namespace pawl::wire
