#include "core/machine/store/lifetimes.h"

namespace pawl::store {

void Lifetimes::update(const std::string& space, const Version* added, const Version* removed) {
  if (removed != nullptr && removed->lifetime) {
    by_expiry_.erase({removed->expires(), {space, removed->key}});
    if (const machine::Guard* session = removed->session()) {
      const auto keys = by_session_.find({session->lock, session->token});
      keys->second.erase({space, removed->key});
      if (keys->second.empty()) by_session_.erase(keys);
    }
  }
  if (added == nullptr) return;
  if (added->expires().ns != 0) by_expiry_.insert({added->expires(), {space, added->key}});
  if (const machine::Guard* session = added->session()) {
    const auto [keys, is_new] = by_session_.try_emplace({session->lock, session->token});
    keys->second.insert({space, added->key});
    if (is_new) unchecked_.insert(keys->first);
  }
}

void Lifetimes::lock_ended(const std::string& name) {
  if (by_session_.empty()) return;
  for (auto it = by_session_.lower_bound({name, 0}); it != by_session_.end() && it->first.name == name; ++it)
    unchecked_.insert(it->first);
}

std::optional<ClusterTime> Lifetimes::next_expiry(const IsHeld& is_held) const {
  for (const auto& [time, name] : by_expiry_)
    if (!is_held(name)) return time;
  return std::nullopt;
}

std::vector<KeyName> Lifetimes::expired(ClusterTime now, std::size_t count_max, const IsHeld& is_held) const {
  std::vector<KeyName> names;
  for (const auto& [time, name] : by_expiry_) {
    if (time > now || names.size() == count_max) break;
    if (!is_held(name)) names.push_back(name);
  }
  return names;
}

std::vector<KeyName> Lifetimes::orphans(const machine::LockTable& locks, const IsHeld& is_held) {
  std::vector<KeyName> names;
  for (const machine::LockRowKey& session : std::exchange(unchecked_, {})) {
    const auto keys = by_session_.find(session);
    if (keys == by_session_.end() || locks.find(session) != nullptr) continue;
    for (const KeyName& name : keys->second) {
      if (is_held(name))
        unchecked_.insert(session);
      else
        names.push_back(name);
    }
  }
  return names;
}

}  // namespace pawl::store
