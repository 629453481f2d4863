#pragma once
// Finds the keys that must be deleted: by the end of their time to live, and by their session.

#include <compare>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/locks/lock_table.h"
#include "core/machine/store/operations.h"
#include "core/machine/store/version.h"

namespace pawl::store {

/// The held keys that a search for expired ones passes.
extern const tunable::Limit kHeldExpiriesMax;

struct KeyName {
  std::string space;
  std::string key;
  auto operator<=>(const KeyName&) const = default;
};

class Lifetimes {
 public:
  /// Whether a prepared transaction holds the key, which then cannot be deleted yet.
  using IsHeld = std::function<bool(const KeyName&)>;

  /// `added` replaces `removed` as the newest version of a key. Either may be null.
  void update(const std::string& space, const Version* added, const Version* removed);
  /// Some holding of this lock has ended.
  void lock_ended(const std::string& name);

  std::size_t expiring_count() const { return by_expiry_.size(); }
  /// No key can expire before that time. It may be that of a key that is held, if it lies after `now`.
  std::optional<ClusterTime> next_expiry(ClusterTime now, const IsHeld& is_held) const;
  /// Passes at most `held_max` held keys from the oldest on, and as many from the newest that is due, so that
  /// a long hold on many overdue keys neither costs every entry a walk nor delays the keys that come due.
  std::vector<KeyName> expired(ClusterTime now, std::size_t count_max, std::size_t held_max,
                               const IsHeld& is_held) const;

  bool may_have_orphans() const { return !unchecked_.empty(); }
  /// The keys whose session has ended.
  std::vector<KeyName> orphans(const machine::LockTable& locks, const IsHeld& is_held);
  /// Orphans that were held may be free now.
  void hold_released() { unchecked_.merge(held_sessions_); }
  /// Of all spaces, in order.
  const std::set<KeyName>& keys_of(const machine::Guard& session) const;
  /// Whether a key of the default space with this partition key lies in the range and has a session.
  bool has_session_key(std::string_view root, const KeyRange& range) const;

 private:
  std::set<std::pair<ClusterTime, KeyName>> by_expiry_;
  std::map<machine::LockRowKey, std::set<KeyName>> by_session_;
  /// The two include every session that has ended and still has keys. Further ones change no result.
  std::set<machine::LockRowKey> unchecked_;
  std::set<machine::LockRowKey> held_sessions_;
  /// By partition key and key.
  std::set<std::pair<std::string, std::string>> default_space_session_keys_;
};

}  // namespace pawl::store
