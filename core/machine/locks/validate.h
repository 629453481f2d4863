#pragma once
// Whether something can be asked of a lock at all, whatever its state.

#include "core/machine/validate.h"

namespace pawl::machine {

Valid validate_lease(Duration lease, const RequestLimits& limits, std::string_view what = "the lease");
/// But for its lease: under a session it may be 0.
Valid validate_operation(const LockAcquire& acquire, const RequestLimits& limits);
Valid validate_operation(const LockRenew& renew, const RequestLimits& limits);
Valid validate_operation(const LockRelease& release, const RequestLimits& limits);
Valid validate_operation(const LockGet& get, const RequestLimits& limits);
Valid validate_operation(const LockAwait& await, const RequestLimits& limits);
Valid validate_operation(const LockList& list, const RequestLimits& limits);

}  // namespace pawl::machine
