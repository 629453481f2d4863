#include "sim/pawl/store/told_leases.h"

#include <fmt/format.h>

#include <algorithm>

#include "core/machine/store/ephemeral.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void ToldLeases::asked(ClientRef client, const machine::Request& request) {
  Pending pending{findings_->now()};
  if (store::is_ephemeral(request)) {
    pending.guard = request.guard;
    if (pending.guard) pending_.insert_or_assign(client, pending);
    return;
  }
  if (const auto* release = std::get_if<machine::LockRelease>(&request.operation))
    released_.emplace(release->name, release->token);
  if (const auto* acquire = std::get_if<machine::LockAcquire>(&request.operation))
    pending.lease = acquire->lease;
  if (const auto* renew = std::get_if<machine::LockRenew>(&request.operation)) pending.lease = renew->lease;
  if (pending.lease == Duration{}) return;
  if (request.key) pending.from = first_attempts_.try_emplace(*request.key, pending.from).first->second;
  pending_.insert_or_assign(client, pending);
}

void ToldLeases::answered(const node::ClientReply& reply) {
  const auto found = pending_.extract(reply.client);
  if (!found) return;
  const auto& [from, lease, guard] = found.mapped();
  if (guard) {
    if (!reply.outcome && reply.outcome.error().code == ErrorCode::Fenced &&
        findings_->now() < end_of({guard->lock, guard->token}, from))
      findings_->violated(oracle::kOneHolder,
                          fmt::format("an ephemeral write was fenced during the lease of lock {} (token {})",
                                      guard->lock, guard->token),
                          "fenced");
    return;
  }
  // A lock may end earlier with its session.
  if (const auto* locked = reply.outcome ? std::get_if<machine::Locked>(&*reply.outcome) : nullptr;
      locked != nullptr && !locked->lock.session)
    promises_[{locked->lock.name, locked->lock.token}].push_back({findings_->now(), from + lease});
}

std::map<std::string, SimTime> ToldLeases::promised_until(SimTime told_by) const {
  std::map<std::string, SimTime> locks;
  for (const auto& [claim, promises] : promises_)
    locks[claim.first] = std::max(locks[claim.first], end_of(claim, told_by));
  return locks;
}

SimTime ToldLeases::end_of(const Claim& claim, SimTime told_by) const {
  SimTime end;
  const auto found = promises_.find(claim);
  if (found == promises_.end() || released_.contains(claim)) return end;
  for (const Promise& it : found->second)
    if (it.told < told_by) end = std::max(end, it.until);
  return end;
}

}  // namespace pawl::sim
