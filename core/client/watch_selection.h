#pragma once
// Which keys a watch selects, and an index from a key to the watches that may select it.

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/ids.h"

namespace pawl::client {

/// Chosen by the caller, and never reused with one hub.
using WatchId = StrongId<struct WatchIdTag>;

/// The fields of WatchRequest in store.proto.
struct WatchSpec {
  std::string space{};
  std::string key{};
  std::string prefix{};
  std::string start{};
  std::string end{};
  std::uint64_t from_revision = 0;
  /// Takes precedence over `from_revision`.
  std::string cursor{};
  bool with_previous = false;
  bool ephemeral = false;
  /// Not in WatchRequest. Without a quorum, the watch goes on with what this node's replica has.
  bool may_read_stale = false;
  /// Not in WatchRequest. A batch never has only a part of a revision. For a named space that is not ranged.
  bool whole_revisions = false;
  /// Not in WatchRequest. Watchers whose batches are read one after another give the ID of the first of them.
  WatchId shared_stream{};
};

/// One history of changes.
struct EventSource {
  std::string space;
  GroupId group;
  bool ephemeral = false;
  auto operator<=>(const EventSource&) const = default;
};

/// Of a WatchSpec or a ReadEventsRequest.
EventSource source_of(const auto& keys, GroupId group) { return {keys.space, group, keys.ephemeral}; }

bool selects(const WatchSpec& spec, std::string_view key);

/// The groups that can hold selected keys: one, or all in ascending order.
std::vector<GroupId> watched_groups(const WatchSpec& spec, std::uint64_t groups);

/// A hash of the selection, which ties a cursor to it. `groups` is 0 for a cursor that names its cluster.
std::uint64_t cursor_scope(const WatchSpec& spec, std::uint64_t groups);

/// Files each watch under the prefix that all its keys share.
class WatchIndex {
 public:
  void add(WatchId id, const WatchSpec& spec);
  void remove(WatchId id, const WatchSpec& spec);
  /// Includes every watch that selects `key`.
  std::vector<WatchId> candidates(std::string_view key) const;

 private:
  using ByPrefix = std::map<std::string, std::set<WatchId>, std::less<>>;
  std::map<std::size_t, ByPrefix> by_length_;
};

}  // namespace pawl::client
