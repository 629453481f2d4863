#pragma once
// Which requests on sequences and locks are well formed, written apart from core/machine/validate.cc. A node
// must refuse all others as InvalidArgument, before they reach the log.

#include "core/machine/operation.h"
#include "core/node/ask.h"

namespace pawl::sim::model {

/// Whether it names only sequences and locks. is_valid() takes no other requests.
bool is_without_keys(const node::Ask& ask);

bool is_valid(const machine::Request& request, const machine::RequestLimits& limits);
bool is_valid(const machine::Query& query, const machine::RequestLimits& limits);

}  // namespace pawl::sim::model
