#pragma once
// Many requests as columns instead of a message each (entry.proto): in the log, and on their way to a leader.

#include <expected>
#include <span>

#include "core/machine/request_batch.h"
#include "core/wire/entry.pb.h"
#include "core/wire/wire_error.h"

namespace pawl::wire {

/// At most kEntryRequestsMax requests. The stamps of `to` are left as they are.
void write_columns(std::span<const machine::Request* const> from, proto::Command& to);
void write_columns(const machine::RequestBatch& from, proto::Command& to);

/// Takes texts out of `from`. Errors: columns that do not fit together. Whether the requests are valid is not
/// looked at.
std::expected<machine::RequestBatch, WireError> read_columns(proto::Command& from);

}  // namespace pawl::wire
