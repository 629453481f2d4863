#pragma once
// Acquiring a lock, including the wait in its queue, and releasing it.

#include <string>

#include "core/client/held_lock.h"
#include "real/clients/cpp/internal/transport.h"

namespace pawl::client {

/// Leaves the queue on failure.
ClientResult<HeldLock> acquire_lock(Transport& transport, std::string name, const LockOptions& settings,
                                    const CallOptions& options);

ClientResult<void> release_lock(Transport& transport, const machine::Guard& claim, const RetryPolicy& policy);

/// For a release that the caller cannot cancel.
RetryPolicy cleanup_policy(const Transport& transport);

}  // namespace pawl::client
