#pragma once
// Changes that have just left the replicated history, kept for the watches and transactions that may still
// need them. Each replica keeps its own: this is in no row and no digest, and no entry's result depends on
// it.
//
// The versions here own their values. A value that was cold, or that made room, is missing.

#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/base/time.h"
#include "core/machine/store/space.h"

namespace pawl::store {

/// How long a dropped change is kept, and how long readers are expected after the last one.
inline constexpr Duration kRecentHistoryTime = seconds(30);

class RecentHistory {
 public:
  struct Kept {
    Change change;
    ClusterTime until;
  };
  /// The end of one space's dropped history.
  struct Tail {
    /// Every dropped change after this one is in `changes`.
    Position lost{};
    std::uint64_t lost_timestamp = 0;
    std::deque<Kept> changes{};
    std::uint64_t bytes = 0;
    /// So many of the first changes have given up their large values.
    std::size_t stripped = 0;
    ClusterTime until{};
  };

  /// Changes are kept only while readers are expected.
  void expect_readers(ClusterTime now) { readers_until_ = now + kRecentHistoryTime; }
  /// Call before the space drops its oldest change. Only a change that `is_recent` may be needed.
  void on_drop(const Space& space, bool is_recent, ClusterTime now);
  /// Call before the space is erased and the floor of revisions, which is `floor` so far, rises.
  void on_erase(const Space& space, std::uint64_t floor, ClusterTime now);
  /// Forgets what is old. Beyond `bytes_max`, the space that has most gives up values and then changes.
  void limit(ClusterTime now, std::uint64_t bytes_max);

  /// Null if nothing of the space is kept.
  const Tail* find(std::string_view space) const;
  /// The newest change that neither the space nor its tail has.
  Position last_lost(std::string_view name, const Space& space) const;
  std::uint64_t bytes() const { return bytes_; }
  bool empty() const { return tails_.empty(); }

  static bool is_missing(const Version& kept) { return kept.borrowed_size() != 0 && kept.stored_size() == 0; }
  /// The value must not be missing.
  static Bytes value_of(const Version& kept);

 private:
  Tail& tail_of(const Space& space, ClusterTime now);
  void pop(Tail& tail);
  void shrink(Tail& tail, std::uint64_t bytes_max);

  std::map<std::string, Tail, std::less<>> tails_;
  /// The floors before they rose, oldest first, each until its erased space is forgotten.
  std::list<std::pair<ClusterTime, std::uint64_t>> floors_;
  std::uint64_t bytes_ = 0;
  /// As limit() was last told.
  std::uint64_t bytes_max_ = UINT64_MAX;
  ClusterTime readers_until_;
  ClusterTime sweep_at_;
};

}  // namespace pawl::store
