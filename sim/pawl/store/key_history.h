#pragma once
// Every write to every key of the cluster. Nothing is ever compacted.

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/machine/store/messages.h"
#include "sim/base/event_queue.h"

namespace pawl::sim::model {

/// A space and a key.
using KeyName = std::pair<std::string, std::string>;

/// The one space of the simulation whose keys move between groups.
inline constexpr const char* kRangedSpace = "ranged:r";
inline bool has_timestamp_revisions(const std::string& space) {
  return space.empty() || space == kRangedSpace;
}

struct KeySet {
  std::string space{};
  std::string key{};
  std::string prefix{};
  std::string start{};
  std::string end{};
  std::optional<GroupId> group{};

  bool contains(const KeyName& name, GroupId its_group) const;
  auto operator<=>(const KeySet&) const = default;
};

KeySet keys_of(const auto& request) {
  KeySet keys{request.space};
  if constexpr (requires { request.key; }) keys.key = request.key;
  if constexpr (requires { request.prefix; }) {
    keys.prefix = request.prefix;
    keys.start = request.start;
    keys.end = request.end;
  }
  return keys;
}

struct Expiry {
  /// Zero: never.
  ClusterTime at{};
  /// The same in true time, allowing for drift.
  SimTime not_before{};

  bool is_due(ClusterTime now) const { return at.ns != 0 && at <= now; }
};

struct KeyWrite {
  /// As in an event.
  store::KeyValue entry{};
  Expiry expiry{};
  /// The place of its request in the serial order.
  std::uint64_t serial = 0;
  /// Known once its group has stored it.
  std::optional<std::uint32_t> ordinal{};
  /// The key's owner at that time, which keeps the event.
  GroupId group{};
  /// It has no event.
  bool is_imported = false;

  bool is_deletion() const { return entry.version == 0; }
};

/// A reader sees the writes within all three bounds.
struct ReadPoint {
  std::uint64_t serial = UINT64_MAX;
  std::uint64_t timestamp = UINT64_MAX;
  std::uint64_t revision = UINT64_MAX;
};

class KeyHistory {
 public:
  struct Log {
    GroupId group;
    std::vector<KeyWrite> writes{};
  };

  explicit KeyHistory(std::uint64_t groups) : groups_(groups) {}

  std::uint64_t group_count() const { return groups_; }
  GroupId group_of(const KeyName& name) const;
  /// The one group that can hold the keys, if there is one.
  std::optional<GroupId> only_group(const KeySet& keys) const;

  /// Gives a range of kRangedSpace to another group.
  void move(const KeySet& keys, GroupId destination, std::uint64_t timestamp);
  std::uint64_t last_move() const { return last_move_; }

  const std::map<KeyName, Log>& logs() const { return logs_; }
  std::vector<KeyWrite>& writes_to(const KeyName& name);
  /// The last write to each key, in key order. live() leaves out deletions.
  std::vector<const KeyWrite*> newest(const KeySet& keys, ReadPoint point = {}) const;
  std::vector<const KeyWrite*> live(const KeySet& keys, ReadPoint point = {}) const;
  std::uint64_t last_timestamp(const KeySet& keys, ReadPoint point = {}) const;
  /// Of a named space.
  std::uint64_t revision(const std::string& space, ReadPoint point = {}) const;

  /// From this place of the serial order on, the named space has at least that revision.
  void skip(const std::string& space, std::uint64_t serial, std::uint64_t revision) {
    skips_.emplace(space, std::pair(serial, revision));
  }
  /// Keys were imported at this revision of the space, which no watch may pass.
  void mark_import(const std::string& space, std::uint64_t revision) { imports_.emplace(space, revision); }
  bool has_import_within(const std::string& space, std::uint64_t from, std::uint64_t to) const {
    const auto first = imports_.lower_bound({space, from});
    return first != imports_.end() && *first < std::pair(space, to);
  }
  /// As skip(), for all named spaces of the group but those that exist.
  void raise_floor(GroupId group, std::set<std::string> existing, std::uint64_t serial,
                   std::uint64_t revision) {
    floors_.push_back({group, std::move(existing), serial, revision});
  }

  /// Somebody has seen the keys as of this timestamp, so later writes to them need a larger one.
  void seal(const KeySet& keys, std::uint64_t timestamp);
  std::uint64_t sealed_until(const KeyName& name) const;

 private:
  std::uint64_t groups_;
  std::map<KeyName, Log> logs_;
  std::vector<std::pair<KeySet, GroupId>> moves_;
  std::uint64_t last_move_ = 0;
  std::map<KeySet, std::uint64_t> seals_;
  std::multimap<std::string, std::pair<std::uint64_t, std::uint64_t>> skips_;
  std::set<std::pair<std::string, std::uint64_t>> imports_;
  struct Floor {
    GroupId group;
    std::set<std::string> existing;
    std::uint64_t serial = 0;
    std::uint64_t revision = 0;
  };
  std::vector<Floor> floors_;
};

}  // namespace pawl::sim::model
