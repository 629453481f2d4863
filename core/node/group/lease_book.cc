#include "core/node/group/lease_book.h"

#include <algorithm>

#include "core/base/limits.h"
#include "core/base/marks.h"
#include "core/base/tunable.h"

namespace pawl::node {
namespace {

const tunable::Limit kStaleLeasesMax({"limit.stale-leases", 1000, 0, 2});

}  // namespace

void LeaseBook::lead(Term term, LogIndex applied, LogIndex last) {
  if (term != term_) {
    *this = {};
    term_ = term;
    first_own_ = last;
  }
  applied_ = applied;
  for (; !ending_.empty() && ending_.front().first <= applied; ending_.pop_front()) {
    const Claim& claim = ending_.front().second;
    ending_claims_.erase(ending_claims_.find(claim));
    // What its holder has given back is still to be looked at.
    const auto told = told_.find(claim);
    if (told != told_.end() && told->second.is_ending) told_.erase(told);
  }
  for (; !renewing_.empty() && renewing_.front().first <= applied; renewing_.pop_front()) {
    const auto newest = renewed_by_.find(renewing_.front().second);
    if (newest != renewed_by_.end() && newest->second <= applied) renewed_by_.erase(newest);
  }
}

void LeaseBook::start_over(LogIndex index) {
  PAWL_SOMETIMES("node.leader-outlasts-an-outage", !looks_.empty());
  first_own_ = index;
  looks_.clear();
  std::erase_if(told_, [](const auto& it) { return !it.second.is_ending; });
}

void LeaseBook::allow_for_slow_work(ClusterTime now, Duration length, const machine::LockTable& locks) {
  slow_work_ended_ = now;
  const ClusterTime latest = now + machine::with_drift(std::min(length, kLeaseMax));
  grace_until_ = std::max(grace_until_, latest);
  // take_over() waits for the end of the slow work, but a claim that is gone needs no entry.
  for (auto look = looks_.begin(); look != looks_.end() && look->first <= now;) {
    const bool is_gone = locks.find(look->second) == nullptr;
    if (is_gone) told_.erase(look->second);
    look = is_gone ? looks_.erase(look) : std::next(look);
  }
  for (const machine::Lock* holder : locks.holders_ending(now - length, latest)) {
    const Claim claim{holder->name, holder->token};
    if (has(claim)) continue;
    tell(*holder, holder->ends);
    // That was no renewal.
    if (const auto booked = told_.find(claim); booked != told_.end()) booked->second.slow_work_before = {};
  }
}

void LeaseBook::postpone(const machine::Lock& claim, ClusterTime now, Told& told) const {
  // Slow work before the last renewal or postponement must not use up another one.
  if (told.slow_work_before == slow_work_ended_) return;
  const ClusterTime one_lease = slow_work_ended_ + machine::with_drift(claim.lease);
  // The log may have given more time before a renewal shortened the lease.
  const ClusterTime until = std::min(grace_until_, std::max(one_lease, claim.ends));
  if (until <= now) return;
  PAWL_SOMETIMES("node.lease-ends-although-the-leader-stays-busy", told.postponements == kPostponementsMax);
  if (told.postponements == kPostponementsMax) return;
  ++told.postponements;
  told.until = until;
  told.slow_work_before = slow_work_ended_;
}

void LeaseBook::tell(const machine::Lock& claim, ClusterTime until) {
  const Claim key{claim.name, claim.token};
  const auto known = told_.find(key);
  // The entry that expires the claim precedes this renewal, so queries must not report a longer lease.
  if (known != told_.end() && known->second.is_ending) return;
  if (known != told_.end()) {
    // A renewal for a shorter lease takes nothing from the time that slow work has given.
    until = std::max(until, std::min(grace_until_, slow_work_ended_ + machine::with_drift(claim.lease)));
    known->second.until = std::max(known->second.until, until);
    known->second.postponements = 0;
    known->second.slow_work_before = slow_work_ended_;
    return;
  }
  const bool may_be_told_more = applied_ < first_own_ || renewed_by_.contains(key);
  PAWL_SOMETIMES("node.lease-is-not-booked-yet", may_be_told_more);
  if (may_be_told_more) return;
  // The entry that extends this lease for slow work may still be in flight.
  if (until > claim.ends)
    until = std::max(until, std::min(grace_until_, slow_work_ended_ + machine::with_drift(claim.lease)));
  // Whatever the holder was told before is no more than the log says.
  until = std::max(claim.ends, until);
  told_.emplace(key, Told{.until = until, .slow_work_before = slow_work_ended_});
  looks_.emplace(until, key);
}

void LeaseBook::renews(const Claim& claim, LogIndex index) {
  renewed_by_[claim] = index;
  renewing_.emplace_back(index, claim);
}

void LeaseBook::releases(const Claim& claim, LogIndex index) {
  ending_.emplace_back(index, claim);
  ending_claims_.insert(claim);
}

std::optional<ClusterTime> LeaseBook::next_look() const {
  return looks_.empty() ? std::nullopt : std::optional(looks_.begin()->first);
}

std::vector<machine::LockRelease> LeaseBook::take_over(ClusterTime now, const machine::LockTable& locks,
                                                       std::uint64_t count_max) {
  std::vector<machine::LockRelease> over;
  std::uint64_t count = 0;
  while (count < count_max && !looks_.empty() && looks_.begin()->first <= now) {
    const Claim claim = std::move(looks_.extract(looks_.begin()).value().second);
    Told& told = told_.at(claim);
    PAWL_SOMETIMES("node.lease-was-renewed-in-memory", told.until > now);
    if (const machine::Lock* held = told.until <= now ? locks.find(claim) : nullptr)
      postpone(*held, now, told);
    if (told.until > now) {
      looks_.emplace(told.until, claim);
    } else if (locks.find(claim) != nullptr) {
      over.push_back({.name = claim.name, .token = claim.token, .is_over = true});
      count += 1 + locks.count_under(claim);
    } else {
      told_.erase(claim);
    }
  }
  return over;
}

void LeaseBook::end(const std::vector<machine::LockRelease>& claims, LogIndex index) {
  for (const machine::LockRelease& claim : claims) {
    told_.at({claim.name, claim.token}).is_ending = true;
    releases({claim.name, claim.token}, index);
  }
}

bool LeaseBook::is_ending(const Claim& claim) const { return ending_claims_.contains(claim); }

void LeaseBook::tidy(const machine::LockTable& locks) {
  if (told_.size() <= 2 * locks.count() || !kStaleLeasesMax.is_exceeded_by(told_.size() - 2 * locks.count()))
    return;
  // Whatever is about to end is looked at no more, and goes with its entry.
  std::erase_if(looks_, [&](const auto& look) {
    if (locks.find(look.second) != nullptr) return false;
    told_.erase(look.second);
    return true;
  });
}

}  // namespace pawl::node
