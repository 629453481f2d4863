#pragma once
// All claims on locks, in line and by the time at which they end, with the sum of their rows' hashes and the
// rows that have yet to leave. The StateMachine owns it and decides; the table keeps the books, and the order
// in which locks are passed on.

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/digest.h"
#include "core/machine/locks/operations.h"
#include "core/machine/row.h"
#include "core/machine/row_changes.h"

namespace pawl::machine {

/// When a lock ends that somebody holds from `now` on.
constexpr ClusterTime end_of_holding(ClusterTime now, Duration lease) {
  return lease == Duration{} ? kNoEnd : now + with_drift(lease);
}

/// That the turn of a token has come, or its place in line is gone; or, with token 0, that another one is now
/// the first holder, or calls itself otherwise, or that there is none.
using LockNews = LockRowKey;

/// Every entry ends at least this many claims that are over, and more if it has requests.
inline constexpr std::uint64_t kClaimsEndedPerEntry = 16;

class LockTable {
 public:
  /// A claim's place in the order in which claims end.
  using End = std::pair<ClusterTime, LockRowKey>;

  /// Adds a claim that came back from the disk: its row need not leave again. There is none with that token.
  void restore(Lock claim);

  /// Who has held the lock for longest; null if nobody holds it.
  const Lock* first_holder(std::string_view name) const;
  /// The first of its holders whose lease is over by `now`; null if there is none.
  const Lock* holder_over(std::string_view name, ClusterTime now) const;
  /// Whether the claim holds the lock, and does not stand in line.
  bool is_holder(const LockRowKey& key) const;
  /// Whether another claim would hold the lock at once that shares it with so many.
  bool has_room(std::string_view name, std::uint64_t holders_max) const;
  /// Null if there is no claim with that token.
  const Lock* find(const LockRowKey& key) const;

  LocksListed list(const LockList& list) const;

  /// Adds a claim, which stands at the end of the line for its token is the largest; or changes one.
  void put(Lock claim);
  /// The claim ends, and before it all that were taken under it. From `now` on those hold the locks who still
  /// wait and whose turn has come by that.
  void end(const LockRowKey& key, ClusterTime now);
  /// How many claims end with this one.
  std::uint64_t count_under(const LockRowKey& session) const;

  /// Each holder whose lease ran when the outage began keeps its lock from `now` on for at least its lease or
  /// the length of the outage, whichever is shorter.
  void extend_after_outage(ClusterTime now, Duration outage);
  /// The holders whose leases end after `from` and before `until`. Valid until the table changes.
  std::vector<const Lock*> holders_ending(ClusterTime from, ClusterTime until) const;

  /// Whether a lock must not expire for now; null if none must.
  using IsFrozen = std::function<bool(std::string_view name)>;
  /// Ends the claims that are over by `now`, the oldest first, and what was taken under them, until that
  /// makes `count_max` or more.
  void end_due(ClusterTime now, std::uint64_t count_max, const IsFrozen& is_frozen = nullptr);
  /// Counts the claims after `last` that are over by `now`, up to `count_max`, and moves `last` past them.
  std::uint64_t count_due(End& last, ClusterTime now, std::uint64_t count_max) const;
  /// When the next claim is over; none: there is none.
  /// A time after `now` may be that of a frozen lock.
  std::optional<ClusterTime> next_end(ClusterTime now = kNoEnd, const IsFrozen& is_frozen = nullptr) const;

  /// What happened since the last call that somebody may wait for.
  std::vector<LockNews> take_news() { return std::exchange(news_, {}); }

  /// The locks of the claims that have ended since the last call, one for each.
  std::vector<std::string> take_ended() { return std::exchange(ended_, {}); }

  /// The sum over all claims.
  Digest digest() const { return digest_; }
  std::uint64_t count() const { return claims_.size(); }
  /// Of memory, roughly.
  std::uint64_t bytes() const { return count() * kClaimBytes + text_bytes_; }
  /// Appends the rows that changed since the last call, in their order.
  void take_changes(RowChanges& changes);
  void append_rows(std::vector<Row>& rows) const;

 private:
  /// A claim and its places, its root's included, without texts.
  static constexpr std::uint64_t kClaimBytes = 400;
  /// Its place under another one.
  static constexpr std::uint64_t kSessionBytes = 112;

  using Claims = std::map<LockRowKey, Lock>;
  /// The first claims on a lock are its holders: this goes from one to the next.
  struct Holders;
  static std::uint64_t text_bytes(const Lock& claim);
  const End* first_end(ClusterTime now, const IsFrozen& is_frozen) const;
  Claims::iterator add(Lock claim);
  Claims::iterator erase(Claims::iterator place);
  void end_alone(const LockRowKey& key, ClusterTime now);
  /// Whether it has held its lock for longest.
  bool is_first(Claims::const_iterator place) const;
  void grant(Claims::iterator place, ClusterTime now);
  void set_end(Claims::iterator place, ClusterTime ends);

  Claims claims_;
  std::set<End> ends_;
  /// Who ends with whom, by their sessions.
  std::map<LockRowKey, std::set<LockRowKey>> under_;
  std::set<LockRowKey> changed_;
  std::vector<LockNews> news_;
  std::vector<std::string> ended_;
  Digest digest_;
  /// Of names, which three places hold, of owners, and of sessions.
  std::uint64_t text_bytes_ = 0;
};

}  // namespace pawl::machine
