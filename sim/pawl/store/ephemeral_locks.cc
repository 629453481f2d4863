#include "sim/pawl/store/ephemeral_locks.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void EphemeralLockOracle::asked(const machine::Request& request) {
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation))
    holdings_[release->name][release->token].is_released = true;
}

void EphemeralLockOracle::answered(const machine::Request& request, SimTime first_asked,
                                   const machine::Outcome& outcome) {
  const auto* locked = outcome ? std::get_if<machine::Locked>(&*outcome) : nullptr;
  if (locked == nullptr) return;
  const auto* renew = std::get_if<machine::LockRenew>(&request.operation);
  const Duration lease =
      renew != nullptr ? renew->lease : std::get<machine::LockAcquire>(request.operation).lease;
  auto& holdings = holdings_[locked->lock.name];
  Holding& own = holdings[locked->lock.token];
  own.until = std::max(own.until, first_asked + lease);
  own.holders_max = locked->lock.holders_max;

  std::string tokens;
  std::uint64_t count = 0;
  std::uint64_t allowed = UINT64_MAX;
  for (const auto& [token, holding] : holdings) {
    if (holding.is_released || holding.until <= findings_->now()) continue;
    tokens += fmt::format(" {}", token);
    ++count;
    allowed = std::min(allowed, holding.holders_max);
  }
  PAWL_SOMETIMES("oracle.ephemeral-lock-is-shared", count > 1);
  if (count > allowed)
    findings_->violated(
        oracle::kSerializable,
        fmt::format("the in-memory lock {} allows {} holders, but these tokens have leases:{}",
                    locked->lock.name, allowed, tokens),
        "ephemeral lock");
}

}  // namespace pawl::sim
