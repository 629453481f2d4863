#include "core/machine/locks/validate.h"

#include <string>

namespace pawl::machine {

Valid validate_lease(Duration lease, const RequestLimits& limits, std::string_view what) {
  if (lease >= limits.lease_min && lease <= limits.lease_max) return {};
  return invalid(std::string(what) + " is " + std::to_string(lease.ns / milliseconds(1).ns) +
                 " ms: must be " + std::to_string(limits.lease_min.ns / milliseconds(1).ns) + " to " +
                 std::to_string(limits.lease_max.ns / milliseconds(1).ns));
}

namespace {

Valid validate_ephemeral_lease(const auto& request, const RequestLimits& limits) {
  if (!request.in_memory) return {};
  return validate_lease(request.lease,
                        {.lease_min = limits.lease_min, .lease_max = limits.ephemeral_lease_max},
                        "the lease of an in-memory lock");
}

}  // namespace

Valid validate_operation(const LockAcquire& acquire, const RequestLimits& limits) {
  if (auto valid = validate_ephemeral_lease(acquire, limits); !valid) return valid;
  if (auto valid = validate_name(acquire.name, limits); !valid) return valid;
  if (auto valid = validate_text("the owner", acquire.owner, limits.name_bytes_max); !valid) return valid;
  if (acquire.holders_max < 1 || acquire.holders_max > limits.lock_holders_max)
    return invalid("the lock's holder limit is " + std::to_string(acquire.holders_max) + ": must be 1 to " +
                   std::to_string(limits.lock_holders_max));
  return acquire.wait == Duration{} ? Valid{} : validate_lease(acquire.wait, limits, "the wait time");
}

Valid validate_operation(const LockRenew& renew, const RequestLimits& limits) {
  if (auto valid = validate_ephemeral_lease(renew, limits); !valid) return valid;
  if (auto valid = validate_name(renew.name, limits); !valid) return valid;
  if (auto valid = validate_text("the owner", renew.owner.value_or(""), limits.name_bytes_max); !valid)
    return valid;
  return validate_lease(renew.lease, limits);
}

Valid validate_operation(const LockRelease& release, const RequestLimits& limits) {
  return validate_name(release.name, limits);
}

Valid validate_operation(const LockGet& get, const RequestLimits& limits) {
  auto valid = validate_name(get.name, limits);
  return valid && get.seen ? validate_text("the owner", get.seen->owner, limits.name_bytes_max) : valid;
}

Valid validate_operation(const LockAwait& await, const RequestLimits& limits) {
  return validate_name(await.name, limits);
}

Valid validate_operation(const LockList& list, const RequestLimits& limits) {
  return validate_page(list.limit, list.prefix, list.after, limits);
}

}  // namespace pawl::machine
