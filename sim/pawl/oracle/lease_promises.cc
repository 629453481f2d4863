#include "sim/pawl/oracle/lease_promises.h"

#include <fmt/format.h>

#include "core/base/marks.h"
#include "sim/pawl/oracle/rules.h"

namespace pawl::sim {

void LeasePromises::asked(const node::FromClient& input) {
  Promise promise{.from = findings_->now(), .elections = elections_};
  if (const auto* request = std::get_if<machine::Request>(&input.content)) {
    const auto* renew = std::get_if<machine::LockRenew>(&request->operation);
    // An acquire needs no record: its lease counts from the grant, which is later than the request.
    if (renew == nullptr) return;
    promise.source = "renewal";
    promise.lease = renew->lease;
    if (request->key) promise.from = first_attempts_.try_emplace(*request->key, promise.from).first->second;
  } else {
    if (!model::Locks::is_one(std::get<machine::Query>(input.content))) return;
    promise.source = "query";
  }
  pending_.insert_or_assign(input.client, promise);
}

void LeasePromises::answered(const node::ClientReply& reply) {
  const auto pending = pending_.extract(reply.client);
  if (pending.empty() || !reply.outcome) return;
  const auto* locked = std::get_if<machine::Locked>(&*reply.outcome);
  if (locked == nullptr) return;
  const Claim claim{locked->lock.name, locked->lock.token};
  Holder& holder = holders_[claim];
  Promise promise = pending.mapped();
  if (promise.lease > Duration{}) {
    PAWL_SOMETIMES("oracle.renewal-spans-an-election", promise.elections != elections_);
    PAWL_SOMETIMES(
        "oracle.renewal-succeeds-in-the-last-millisecond",
        promise.from < end_of(holder.lease) && end_of(holder.lease) < promise.from + milliseconds(1));
    if (end_of(promise) > end_of(holder.lease)) holder.lease = promise;
  } else if (locked->left > milliseconds(1)) {  // A node that does not know reports 1 ms.
    promise.lease = locked->left;
    if (std::pair(promise.elections, end_of(promise)) >
        std::pair(holder.remaining.elections, end_of(holder.remaining)))
      holder.remaining = promise;
  }
  check(claim, holder);
}

void LeasePromises::appended(LogIndex last) {
  if (appended_at_.empty() || appended_at_.rbegin()->first < last)
    appended_at_.emplace_hint(appended_at_.end(), last, findings_->now());
}

void LeasePromises::committed(const CommittedEntry& entry) {
  appended_at_.erase(appended_at_.begin(), appended_at_.lower_bound(entry.index));
  for (const model::HolderChange& change : entry.holders) {
    Holder& holder = holders_[{change.claim.lock, change.claim.token}];
    holder.has_ended = !change.is_grant;
    if (change.is_grant && !appended_at_.empty())
      holder.lease = {.source = "grant", .from = appended_at_.begin()->second, .lease = change.lease};
  }
  for (const model::HolderChange& change : entry.holders) {
    if (change.is_grant || is_released_by_client(change.claim, entry)) continue;
    if (change.session && holders_[{change.session->lock, change.session->token}].has_ended) continue;
    const Claim claim{change.claim.lock, change.claim.token};
    Holder& holder = holders_[claim];
    holder.expired_at = findings_->now();
    holder.elections_at_end = elections_;
    PAWL_SOMETIMES(
        "oracle.lease-expires-on-time-at-the-drift-limit",
        drift_ppm_max_ == kDriftLimitPpm && findings_->now() < end_of(holder.lease) + milliseconds(2));
    check(claim, holder);
  }
}

bool LeasePromises::has_expired_after(const Claim& claim, SimTime time) const {
  const auto holder = holders_.find(claim);
  return drift_ppm_max_ <= kDriftLimitPpm && holder != holders_.end() && holder->second.expired_at &&
         holder->second.lease.lease != Duration{} && end_of(holder->second.lease) > time;
}

/// Rounds down by at least a microsecond, because the simulated clocks round too.
SimTime LeasePromises::end_of(const Promise& promise) const {
  constexpr std::int64_t kMillion = 1'000'000;
  const std::int64_t on_fastest_clock_us = promise.lease.ns / 1000 * 17 / 16;
  return promise.from + microseconds(on_fastest_clock_us * kMillion / (kMillion + drift_ppm_max_) - 1);
}

void LeasePromises::check(const Claim& claim, const Holder& holder) const {
  if (!holder.expired_at || drift_ppm_max_ > kDriftLimitPpm) return;
  check(claim, holder.lease, *holder.expired_at);
  if (holder.remaining.elections == holder.elections_at_end)
    check(claim, holder.remaining, *holder.expired_at);
}

void LeasePromises::check(const Claim& claim, const Promise& promise, SimTime expired_at) const {
  if (end_of(promise) <= expired_at) return;
  findings_->violated(
      oracle::kOneHolder,
      fmt::format(
          "lock {} (token {}) expired {} us early: a {} at {} us promised {} us plus the drift allowance",
          claim.first, claim.second, (end_of(promise) - expired_at).ns / 1000, promise.source,
          promise.from.ns / 1000, promise.lease.ns / 1000));
}

}  // namespace pawl::sim
