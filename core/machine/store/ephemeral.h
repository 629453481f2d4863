#pragma once
// Which requests address ephemeral keys or locks, and what those requests may contain. The leader executes
// them without the log (core/node/group/ephemeral_keys.h).

#include "core/machine/operation.h"
#include "core/machine/validate.h"

namespace pawl::store {

bool is_ephemeral(const machine::StoreOperation& operation);
bool is_ephemeral(const machine::Step& step);
bool is_ephemeral(const machine::Query& query);
/// Whether any step or condition is ephemeral. In a valid request, all or none are.
bool is_ephemeral(const machine::Request& request);

/// The same read or transaction on the ephemeral keys. Sequences are never ephemeral, so it ignores them.
machine::StoreOperation as_ephemeral(const machine::StoreOperation& operation);
machine::Transaction as_ephemeral(const machine::Transaction& transaction);

/// Both accept everything that is persistent.
machine::Valid validate_durability(const machine::StoreOperation& operation);
machine::Valid validate_durability(const machine::Transaction& transaction);
/// Refuses an ephemeral write that could span groups, even if its partition keys share one by chance.
machine::Valid validate_ephemeral_scope(const machine::Request& request, std::uint64_t groups);

}  // namespace pawl::store
