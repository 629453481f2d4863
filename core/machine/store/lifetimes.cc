#include "core/machine/store/lifetimes.h"

#include "core/base/check.h"
#include "core/base/marks.h"
#include "core/machine/requests/request_key.h"

namespace pawl::store {

const tunable::Limit kHeldExpiriesMax({"limit.held-expiries", 256, 1, 2});

namespace {

/// Lifetimes::orphans() returns about so many, and the next ones once those are deleted.
const tunable::Limit kOrphansPerSearch({"limit.orphans-per-search", 1024, 1, 2});

}  // namespace

void Lifetimes::update(const std::string& space, const Version* added, const Version* removed) {
  if (removed != nullptr && removed->has_lifetime()) {
    const std::string key(removed->key());
    const bool was_timed = by_expiry_.erase({removed->expires(), {space, key}}) != 0;
    PAWL_CHECK(was_timed == (removed->expires().ns != 0));
    if (const machine::Guard* session = removed->session()) {
      const auto keys = by_session_.find({session->lock, session->token});
      PAWL_CHECK(keys != by_session_.end());
      keys->second.erase({space, key});
      if (keys->second.empty()) by_session_.erase(keys);
      if (space.empty()) default_space_session_keys_.erase({std::string(machine::root_of(key)), key});
    }
  }
  if (added == nullptr || !added->has_lifetime()) return;
  const std::string key(added->key());
  if (added->expires().ns != 0) by_expiry_.insert({added->expires(), {space, key}});
  if (const machine::Guard* session = added->session()) {
    const auto [keys, is_new] = by_session_.try_emplace({session->lock, session->token});
    keys->second.insert({space, key});
    if (is_new) unchecked_.insert(keys->first);
    if (space.empty()) default_space_session_keys_.emplace(machine::root_of(key), key);
  }
}

void Lifetimes::lock_ended(const std::string& name) {
  if (by_session_.empty()) return;
  for (auto it = by_session_.lower_bound({name, 0}); it != by_session_.end() && it->first.name == name; ++it)
    unchecked_.insert(it->first);
}

std::optional<ClusterTime> Lifetimes::next_expiry(ClusterTime now, const IsHeld& is_held) const {
  if (by_expiry_.empty()) return std::nullopt;
  const auto& [first, name] = *by_expiry_.begin();
  if (first > now || !is_held(name)) return first;
  if (!expired(now, 1, kHeldExpiriesMax.value(), is_held).empty()) return now;
  const auto later = by_expiry_.lower_bound({ClusterTime{now.ns + 1}, {}});
  return later == by_expiry_.end() ? std::nullopt : std::optional(later->first);
}

std::vector<KeyName> Lifetimes::expired(ClusterTime now, std::size_t count_max, std::size_t held_max,
                                        const IsHeld& is_held) const {
  std::vector<KeyName> names;
  auto oldest = by_expiry_.begin();
  auto end = by_expiry_.lower_bound({ClusterTime{now.ns + 1}, {}});
  for (const bool is_forward : {true, false}) {
    for (std::size_t held = 0; oldest != end && held < held_max && names.size() < count_max;) {
      const KeyName& name = (is_forward ? oldest++ : --end)->second;
      // A stream must lose its oldest batch first, or a read would find a gap.
      if (is_held(name) || (!is_forward && name.space == kStreamSpace))
        kHeldExpiriesMax.note_use(++held);
      else
        names.push_back(name);
    }
  }
  return names;
}

const std::set<KeyName>& Lifetimes::keys_of(const machine::Guard& session) const {
  static const std::set<KeyName> kNone;
  const auto found = by_session_.find({session.lock, session.token});
  return found == by_session_.end() ? kNone : found->second;
}

bool Lifetimes::has_session_key(std::string_view root, const KeyRange& range) const {
  const auto first = default_space_session_keys_.lower_bound({std::string(root), range.start});
  return first != default_space_session_keys_.end() && first->first == root && range.contains(first->second);
}

std::vector<KeyName> Lifetimes::orphans(const machine::LockTable& locks, const IsHeld& is_held) {
  std::vector<KeyName> names;
  // The next search passes the held keys again, so this one finds at least as many others.
  std::size_t held = 0;
  for (; !unchecked_.empty(); unchecked_.erase(unchecked_.begin())) {
    const machine::LockRowKey& session = *unchecked_.begin();
    const auto keys = by_session_.find(session);
    if (keys == by_session_.end() || locks.find(session) != nullptr) continue;
    for (const KeyName& name : keys->second) {
      if (names.size() > held && kOrphansPerSearch.is_reached_by(names.size())) return names;
      if (is_held(name)) {
        held_sessions_.insert(session);
        ++held;
      } else {
        names.push_back(name);
      }
    }
  }
  PAWL_FAULT_POINT("store.keys-of-an-ended-lease-are-deleted", !names.empty());
  return names;
}

}  // namespace pawl::store
