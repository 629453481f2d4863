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
#include "core/machine/store/version.h"

namespace pawl::store {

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
  std::optional<ClusterTime> next_expiry(const IsHeld& is_held) const;
  std::vector<KeyName> expired(ClusterTime now, std::size_t count_max, const IsHeld& is_held) const;

  bool may_have_orphans() const { return !unchecked_.empty(); }
  /// The keys whose session has ended.
  std::vector<KeyName> orphans(const machine::LockTable& locks, const IsHeld& is_held);

 private:
  std::set<std::pair<ClusterTime, KeyName>> by_expiry_;
  std::map<machine::LockRowKey, std::set<KeyName>> by_session_;
  /// Includes every session that has ended and still has keys. Further ones change no result.
  std::set<machine::LockRowKey> unchecked_;
};

}  // namespace pawl::store
