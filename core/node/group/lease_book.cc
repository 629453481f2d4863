#include "core/node/group/lease_book.h"

#include <algorithm>

#include "core/base/marks.h"

namespace pawl::node {

void LeaseBook::lead(Term term, LogIndex applied, LogIndex last) {
  if (term != term_) {
    *this = {};
    term_ = term;
    first_own_ = last;
  }
  applied_ = applied;
  for (; !ending_.empty() && ending_.front().first <= applied; ending_.pop_front()) {
    const std::uint64_t token = ending_.front().second;
    ending_tokens_.erase(ending_tokens_.find(token));
    // What its holder has given back is still to be looked at.
    const auto told = told_.find(token);
    if (told != told_.end() && told->second.is_ending) told_.erase(told);
  }
  for (; !renewing_.empty() && renewing_.front().first <= applied; renewing_.pop_front()) {
    const auto newest = renewed_by_.find(renewing_.front().second);
    if (newest != renewed_by_.end() && newest->second <= applied) renewed_by_.erase(newest);
  }
}

void LeaseBook::tell(const machine::Lock& claim, ClusterTime until) {
  const auto known = told_.find(claim.token);
  if (known != told_.end()) {
    known->second.until = std::max(known->second.until, until);
    return;
  }
  const bool may_be_told_more = applied_ < first_own_ || renewed_by_.contains(claim.token);
  PAWL_SOMETIMES("node.lease-is-not-booked-yet", may_be_told_more);
  if (may_be_told_more) return;
  // Whatever the holder was told before is no more than the log says.
  until = std::max(claim.ends, until);
  told_.emplace(claim.token, Told{.name = claim.name, .until = until});
  looks_.emplace(until, claim.token);
}

void LeaseBook::renews(std::uint64_t token, LogIndex index) {
  renewed_by_[token] = index;
  renewing_.emplace_back(index, token);
}

void LeaseBook::releases(std::uint64_t token, LogIndex index) {
  ending_.emplace_back(index, token);
  ending_tokens_.insert(token);
}

std::optional<ClusterTime> LeaseBook::next_look() const {
  return looks_.empty() ? std::nullopt : std::optional(looks_.begin()->first);
}

std::vector<machine::LockRelease> LeaseBook::take_over(ClusterTime now, const machine::LockTable& locks,
                                                       std::uint64_t count_max) {
  std::vector<machine::LockRelease> over;
  std::uint64_t count = 0;
  while (count < count_max && !looks_.empty() && looks_.begin()->first <= now) {
    const std::uint64_t token = looks_.begin()->second;
    looks_.erase(looks_.begin());
    const Told& told = told_.at(token);
    PAWL_SOMETIMES("node.lease-was-renewed-in-memory", told.until > now);
    if (told.until > now) {
      looks_.emplace(told.until, token);
    } else if (locks.find({.name = told.name, .token = token}) != nullptr) {
      over.push_back({.name = told.name, .token = token, .is_over = true});
      count += 1 + locks.count_under({.name = told.name, .token = token});
    } else {
      told_.erase(token);
    }
  }
  return over;
}

void LeaseBook::end(const std::vector<machine::LockRelease>& claims, LogIndex index) {
  for (const machine::LockRelease& claim : claims) {
    told_.at(claim.token).is_ending = true;
    releases(claim.token, index);
  }
}

bool LeaseBook::is_ending(std::uint64_t token) const { return ending_tokens_.contains(token); }

void LeaseBook::tidy(const machine::LockTable& locks) {
  constexpr std::uint64_t kFew = 1000;
  if (told_.size() <= 2 * locks.count() + kFew) return;
  // Whatever is about to end is looked at no more, and goes with its entry.
  std::erase_if(looks_, [&](const auto& look) {
    const auto told = told_.find(look.second);
    if (locks.find({.name = told->second.name, .token = look.second}) != nullptr) return false;
    told_.erase(told);
    return true;
  });
}

}  // namespace pawl::node
