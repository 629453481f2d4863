#pragma once
// Which rights a request needs, for every protocol. Pure. A null user means that access control is off: then
// only the policy's own space is refused.

#include <optional>

#include "core/node/ask.h"
#include "real/auth/policy.h"

namespace pawl::store {
struct Selection;
}

namespace pawl::real::auth {

/// Empty if access is allowed.
using Denial = std::optional<Error>;

Denial decide(const User* user, const node::Ask& ask);
Denial decide(const User* user, Right right, const store::Selection& names);
Denial require_admin(const User* user);
Denial require_backup_right(const User* user);
/// Allows everybody who is authenticated.
inline Denial require_user(const User* /*user*/) { return std::nullopt; }

/// Replaces the idempotency key with one that no other user can produce. A UUIDv7 keeps its time.
void scope_idempotency_key(const User& user, machine::Request& request);

}  // namespace pawl::real::auth
