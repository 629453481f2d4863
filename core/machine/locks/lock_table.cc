#include "core/machine/locks/lock_table.h"

#include <algorithm>
#include <iterator>
#include <string>

#include "core/base/check.h"
#include "core/base/limits.h"
#include "core/base/marks.h"

namespace pawl::machine {
namespace {

LockRowKey key_of_claim(const Lock& claim) { return {.name = claim.name, .token = claim.token}; }

LockRowKey key_of_session(const Lock& claim) {
  return {.name = claim.session->lock, .token = claim.session->token};
}

}  // namespace

std::uint64_t LockTable::text_bytes(const Lock& claim) {
  const std::uint64_t of_session =
      claim.session ? kSessionBytes + claim.name.size() + 2 * claim.session->lock.size() : 0;
  return 3 * claim.name.size() + claim.owner.size() + of_session;
}

void LockTable::restore(Lock claim) { add(std::move(claim)); }

LockTable::Claims::iterator LockTable::add(Lock claim) {
  text_bytes_ += text_bytes(claim);
  digest_ = digest_.plus(digest_of(claim));
  ends_.emplace(claim.ends, key_of_claim(claim));
  if (claim.session) under_[key_of_session(claim)].insert(key_of_claim(claim));
  const auto [place, is_new] = claims_.emplace(key_of_claim(claim), std::move(claim));
  PAWL_CHECK(is_new);
  return place;
}

bool LockTable::is_first(Claims::const_iterator place) const {
  return place == claims_.begin() || std::prev(place)->first.name != place->first.name;
}

std::uint64_t LockTable::count_under(const LockRowKey& session) const {
  const auto found = under_.find(session);
  return found == under_.end() ? 0 : found->second.size();
}

/// As many from the first one on as all of them allow.
struct LockTable::Holders {
  Holders(const Claims& claims, std::string_view lock)
      : all(claims), name(lock), next(claims.lower_bound({.name = std::string(lock), .token = 0})) {}

  bool is_at_end() const { return next == all.end() || next->first.name != name; }
  /// Null: nobody else holds it.
  const Lock* take() {
    if (is_at_end() || !allows(next->second.holders_max)) return nullptr;
    ++count;
    most = std::min(most, next->second.holders_max);
    return &(next++)->second;
  }
  bool allows(std::uint64_t holders_max) const { return count < std::min(most, holders_max); }

  const Claims& all;
  std::string_view name;
  Claims::const_iterator next;
  std::uint64_t count = 0;
  std::uint64_t most = UINT64_MAX;
};

const Lock* LockTable::first_holder(std::string_view name) const { return Holders(claims_, name).take(); }

const Lock* LockTable::holder_over(std::string_view name, ClusterTime now) const {
  Holders holders(claims_, name);
  const Lock* holder = holders.take();
  while (holder != nullptr && holder->ends > now) holder = holders.take();
  return holder;
}

bool LockTable::is_holder(const LockRowKey& key) const {
  Holders holders(claims_, key.name);
  const Lock* holder = holders.take();
  while (holder != nullptr && holder->token < key.token) holder = holders.take();
  return holder != nullptr && holder->token == key.token;
}

bool LockTable::has_room(std::string_view name, std::uint64_t holders_max) const {
  Holders holders(claims_, name);
  while (holders.take() != nullptr) continue;
  return holders.is_at_end() && holders.allows(holders_max);
}

const Lock* LockTable::find(const LockRowKey& key) const {
  const auto place = claims_.find(key);
  return place == claims_.end() ? nullptr : &place->second;
}

LocksListed LockTable::list(const LockList& list) const {
  LocksListed page;
  auto next = list.after < list.prefix ? claims_.lower_bound({.name = list.prefix, .token = 0})
                                       : claims_.upper_bound({.name = list.after, .token = list.after_token});
  const std::string* name = nullptr;
  std::uint64_t newest_holder = 0;
  for (; next != claims_.end() && next->first.name.starts_with(list.prefix); ++next) {
    if (page.claims.size() == list.limit) {
      page.more = true;
      break;
    }
    const auto& [key, claim] = *next;
    if (name == nullptr || key.name != *name) {
      name = &key.name;
      Holders holders(claims_, key.name);
      while (const Lock* holder = holders.take()) newest_holder = holder->token;
    }
    page.claims.push_back({.lock = claim, .holds = key.token <= newest_holder});
  }
  PAWL_SOMETIMES("machine.listing-of-locks-goes-on", page.more);
  PAWL_SOMETIMES("machine.listing-of-locks-shows-who-waits",
                 !page.claims.empty() && !page.claims.back().holds);
  return page;
}

void LockTable::put(Lock claim) {
  const LockRowKey key = key_of_claim(claim);
  const auto before = claims_.find(key);
  const bool is_known = before != claims_.end() && before->second.owner == claim.owner;
  if (before != claims_.end()) erase(before);
  changed_.insert(key);
  if (is_first(add(std::move(claim))) && !is_known) news_.push_back({.name = key.name, .token = 0});
}

LockTable::Claims::iterator LockTable::erase(Claims::iterator place) {
  text_bytes_ -= text_bytes(place->second);
  digest_ = digest_.minus(digest_of(place->second));
  ends_.erase({place->second.ends, place->first});
  if (place->second.session) {
    const auto session = under_.find(key_of_session(place->second));
    session->second.erase(place->first);
    if (session->second.empty()) under_.erase(session);
  }
  changed_.insert(place->first);
  return claims_.erase(place);
}

void LockTable::grant(Claims::iterator place, ClusterTime now) {
  PAWL_SOMETIMES("machine.lock-is-passed-on");
  set_end(place, end_of_holding(now, place->second.lease));
  news_.push_back(place->first);
}

void LockTable::set_end(Claims::iterator place, ClusterTime ends) {
  Lock& claim = place->second;
  digest_ = digest_.minus(digest_of(claim));
  ends_.erase({claim.ends, place->first});
  claim.ends = ends;
  digest_ = digest_.plus(digest_of(claim));
  ends_.emplace(claim.ends, place->first);
  changed_.insert(place->first);
}

void LockTable::extend_after_outage(ClusterTime now, Duration outage) {
  // A lease that was over before the outage stays over, even if its claim has not been removed yet.
  auto next = ends_.lower_bound({now - outage + nanoseconds(1), {}});
  const ClusterTime latest = now + with_drift(std::min(outage, kLeaseMax));
  std::vector<std::pair<Claims::iterator, ClusterTime>> extended;
  for (; next != ends_.end() && next->first < latest; ++next) {
    const auto place = claims_.find(next->second);
    const ClusterTime ends = now + with_drift(std::min(place->second.lease, outage));
    if (next->first < ends && is_holder(place->first)) extended.emplace_back(place, ends);
  }
  PAWL_SOMETIMES("machine.lease-is-extended-after-an-outage", !extended.empty());
  for (const auto& [place, ends] : extended) set_end(place, ends);
}

std::vector<const Lock*> LockTable::holders_ending(ClusterTime from, ClusterTime until) const {
  std::vector<const Lock*> holders;
  for (auto it = ends_.lower_bound({from + nanoseconds(1), {}}); it != ends_.end() && it->first < until; ++it)
    if (is_holder(it->second)) holders.push_back(find(it->second));
  return holders;
}

void LockTable::end(const LockRowKey& key, ClusterTime now) {
  for (auto session = under_.find(key); session != under_.end(); session = under_.find(key)) {
    PAWL_SOMETIMES("machine.lock-ends-with-its-session");
    const LockRowKey first = *session->second.begin();
    end_alone(first, now);
  }
  end_alone(key, now);
}

void LockTable::end_alone(const LockRowKey& key, ClusterTime now) {
  const auto ending = claims_.find(key);
  // In a state that a liar sent, whoever carries others may itself only wait, and have gone with one of them.
  if (ending == claims_.end()) return;
  if (is_first(ending)) news_.push_back({.name = key.name, .token = 0});
  Holders before(claims_, key.name);
  while (before.take() != nullptr) continue;
  const std::uint64_t staying = before.count - (is_holder(key) ? 1 : 0);
  if (staying == before.count) news_.push_back(key);
  ended_.push_back(key.name);
  erase(ending);
  std::uint64_t count = 0;
  std::uint64_t most = UINT64_MAX;
  auto next = claims_.lower_bound({.name = key.name, .token = 0});
  while (next != claims_.end() && next->first.name == key.name) {
    if (count >= staying && next->second.ends <= now) {
      PAWL_SOMETIMES("machine.lock-passes-over-who-waits-no-more");
      ended_.push_back(key.name);
      next = erase(next);
      continue;
    }
    most = std::min(most, next->second.holders_max);
    if (count >= most) return;
    if (count >= staying) grant(next, now);
    PAWL_SOMETIMES("machine.lock-is-passed-on-to-several", count > staying);
    ++count;
    ++next;
  }
}

const std::pair<ClusterTime, LockRowKey>* LockTable::first_end(ClusterTime now,
                                                               const IsFrozen& is_frozen) const {
  for (const auto& end : ends_)
    if (end.first > now || !is_frozen || !is_frozen(end.second.name)) return &end;
  return nullptr;
}

void LockTable::end_due(ClusterTime now, std::uint64_t count_max, const IsFrozen& is_frozen) {
  for (std::uint64_t count = 0; count < count_max;) {
    const auto* first = first_end(now, is_frozen);
    if (first == nullptr || first->first > now) return;
    const LockRowKey key = first->second;
    count += 1 + count_under(key);
    end(key, now);
  }
}

std::uint64_t LockTable::count_due(End& last, ClusterTime now, std::uint64_t count_max) const {
  std::uint64_t count = 0;
  auto next = ends_.upper_bound(last);
  for (; count < count_max && next != ends_.end() && next->first <= now; ++next) ++count;
  if (count > 0) last = *std::prev(next);
  return count;
}

std::optional<ClusterTime> LockTable::next_end(ClusterTime now, const IsFrozen& is_frozen) const {
  const auto* first = first_end(now, is_frozen);
  if (first == nullptr || first->first == kNoEnd) return std::nullopt;
  return first->first;
}

void LockTable::take_changes(RowChanges& changes) {
  for (const LockRowKey& key : changed_) {
    if (const Lock* claim = find(key)) {
      changes.add(*claim);
    } else {
      changes.remove(key);
    }
  }
  changed_.clear();
}

void LockTable::append_rows(std::vector<Row>& rows) const {
  for (const auto& [key, claim] : claims_) rows.emplace_back(claim);
}

}  // namespace pawl::machine
