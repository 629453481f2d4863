#pragma once
// The comparisons of a Txn.

#include <optional>

#include "real/edges/etcd/context.h"

namespace pawl::real::etcd {

/// Nothing if the store has no such condition.
std::optional<store::KeyCompare> store_compare(const pb::Compare& compare);

Task<Status> evaluate(Context& context, const pb::Compare& compare, std::uint64_t revision, bool& holds);

}  // namespace pawl::real::etcd
