#pragma once
// What a request reads and writes. A key can appear in two scopes:
//
//   the empty scope   the names of the default space, keys and sequences alike. A range needs no other.
//   a partition key   its keys. All of it stands for what they share: the counter, the locks, a named space.
//   a ranged space    its keys.
//   the streams       their names, and the names of their partitions.

#include <string_view>

#include "core/machine/commit/footprint.h"
#include "core/machine/commit/span_set.h"

namespace pawl::commit {

Spans spans_of(const machine::Request& request);
/// Empty for a read that no prepared transaction can affect.
Spans spans_of(const machine::Query& query);
Spans spans_of(const Prepare& prepare);
/// What deleting one key on expiry needs.
Spans spans_for_expiry(std::string_view space, std::string_view key);

/// Only the keys and sequences themselves, also in named spaces. These are not comparable with the above.
Spans key_spans_of(const machine::Request& request);
Spans key_spans_of(const machine::Condition& condition);

/// For a request that waits: later requests of its partition keys must stay behind it.
Spans in_waiting_order(Spans spans);

Spans spans_of_claims(const Claims& claims);

/// Whether the request can visit many more keys than it names.
bool has_ranges(const machine::Request& request);
bool has_ranges(const machine::Query& query);
bool has_ranges(const machine::Transaction& transaction);

}  // namespace pawl::commit
