#pragma once
// Conversions of the hand-written core types that generated messages contain.

#include "core/machine/operation.h"
#include "core/wire/call_options.pb.h"
#include "core/wire/operation.pb.h"

namespace pawl::wire {

void to_proto(const machine::Guard& from, v1::Guard& to);
void to_proto(const machine::Guard& from, proto::Guard& to);
void to_proto(const machine::Transaction& from, proto::Transaction& to);
void to_proto(const machine::Request& from, proto::Request& to);
void to_proto(const machine::Query& from, proto::Query& to);
void to_proto(const machine::Outcome& from, proto::Outcome& to);

/// False if the message is malformed. They may take strings out of it.
bool from_proto(v1::Guard& from, machine::Guard& to);
bool from_proto(proto::Guard& from, machine::Guard& to);
bool from_proto(proto::Transaction& from, machine::Transaction& to);
bool from_proto(proto::Request& from, machine::Request& to);
bool from_proto(proto::Query& from, machine::Query& to);
bool from_proto(proto::Outcome& from, machine::Outcome& to);

}  // namespace pawl::wire
