#pragma once
// Until when a leader has told the holders of locks that they hold them. Renewals are good for longer in the
// log than their holders are told (machine::LockRenew::is_generous), so the next ones need no entry: they are
// answered behind a read barrier, as queries are. This book ends such a lease in time once nobody renews it.
//
// Whoever comes to lead begins an empty book. What was told before is never more than the log says, and so
// long such a lease goes on then: when leaders change leases may last longer, never shorter.
//
// After slow work, an entry extends every lease that is about to end, because its renewal may have been
// waiting. The log would do that for as long as the leader stays busy, so those leases enter the book too,
// which postpones each only a few times between two renewals.

#include <algorithm>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/locks/lock_table.h"

namespace pawl::node {

class LeaseBook {
 public:
  using Claim = machine::LockRowKey;
  /// A renewal can wait behind more than one slow step: in its port, in a follower, and in the leader.
  static constexpr std::uint32_t kPostponementsMax = 3;

  /// This node leads `term`; its log goes to `last`, and is applied up to `applied`. To be told before
  /// anything else, in every step.
  void lead(Term term, LogIndex applied, LogIndex last);
  Term term() const { return term_; }
  /// Entry `index` will extend the leases after an outage. From now on they end as the log says, until they
  /// are renewed after that entry.
  void start_over(LogIndex index);
  /// An entry made at `now` extends the leases for slow work that took `length`.
  void allow_for_slow_work(ClusterTime now, Duration length, const machine::LockTable& locks);

  /// The claim holds its lock, and its holder is told so until then. It comes into the book unless an entry
  /// is under way that may tell it more.
  void tell(const machine::Lock& claim, ClusterTime until);
  bool has(const Claim& claim) const { return told_.contains(claim); }
  /// Until when the claim goes on unless it is renewed.
  ClusterTime end_of(const machine::Lock& claim) const {
    const auto told = told_.find({claim.name, claim.token});
    return told == told_.end() ? claim.ends : std::min(told->second.until, claim.ends);
  }
  /// Entry `index` renews a claim that is not in the book.
  void renews(const Claim& claim, LogIndex index);
  /// Entry `index` gives a claim back.
  void releases(const Claim& claim, LogIndex index);

  /// When something may be over; none: the book is empty.
  std::optional<ClusterTime> next_look() const;
  /// What nobody has renewed in time, of what is still among `locks`, until `count_max` claims or more end
  /// with that. Each is told once.
  std::vector<machine::LockRelease> take_over(ClusterTime now, const machine::LockTable& locks,
                                              std::uint64_t count_max);
  /// Entry `index` ends them.
  void end(const std::vector<machine::LockRelease>& claims, LogIndex index);
  /// Whether an entry is under way that ends it.
  bool is_ending(const Claim& claim) const;

  /// Forgets what has ended otherwise, once that may be half of the book.
  void tidy(const machine::LockTable& locks);
  std::uint64_t count() const { return told_.size(); }

 private:
  struct Told {
    ClusterTime until;
    bool is_ending = false;
    /// Since its last renewal.
    std::uint32_t postponements = 0;
    /// The end of the latest slow work before its last renewal.
    ClusterTime slow_work_before{};
  };

  /// Gives a lease that is over the time that slow work has taken from its holder, if it may have more.
  void postpone(const machine::Lock& claim, ClusterTime now, Told& told) const;

  Term term_;
  LogIndex applied_;
  /// Up to here an earlier leader's entries, or one after an outage, may tell more than is known.
  LogIndex first_own_;
  /// Entries under way that renew what is not in the book: the newest for each claim, and all in their order.
  std::map<Claim, LogIndex> renewed_by_;
  std::list<std::pair<LogIndex, Claim>> renewing_;
  std::map<Claim, Told> told_;
  /// When each is looked at that is not about to end: it may have been renewed by then.
  std::set<std::pair<ClusterTime, Claim>> looks_;
  std::list<std::pair<LogIndex, Claim>> ending_;
  std::multiset<Claim> ending_claims_;
  /// When slow work last ended, and until when all slow work so far extends a lease that is long enough.
  ClusterTime slow_work_ended_;
  ClusterTime grace_until_;
};

}  // namespace pawl::node
