#pragma once
// Until when a leader has told the holders of locks that they hold them. Renewals are good for longer in the
// log than their holders are told (machine::LockRenew::is_generous), so the next ones need no entry: they are
// answered behind a read barrier, as queries are. This book ends such a lease in time once nobody renews it.
//
// Whoever comes to lead begins an empty book. What was told before is never more than the log says, and so
// long such a lease goes on then: when leaders change leases may last longer, never shorter.

#include <algorithm>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/base/ids.h"
#include "core/base/time.h"
#include "core/machine/locks/lock_table.h"

namespace pawl::node {

class LeaseBook {
 public:
  /// This node leads `term`; its log goes to `last`, and is applied up to `applied`. To be told before
  /// anything else, in every step.
  void lead(Term term, LogIndex applied, LogIndex last);
  Term term() const { return term_; }

  /// The claim holds its lock, and its holder is told so until then. It comes into the book unless an entry
  /// is under way that may tell it more.
  void tell(const machine::Lock& claim, ClusterTime until);
  bool has(std::uint64_t token) const { return told_.contains(token); }
  /// Until when the claim goes on unless it is renewed.
  ClusterTime end_of(const machine::Lock& claim) const {
    const auto told = told_.find(claim.token);
    return told == told_.end() ? claim.ends : std::min(told->second.until, claim.ends);
  }
  /// Entry `index` renews a claim that is not in the book.
  void renews(std::uint64_t token, LogIndex index);
  /// Entry `index` gives a claim back.
  void releases(std::uint64_t token, LogIndex index);

  /// When something may be over; none: the book is empty.
  std::optional<ClusterTime> next_look() const;
  /// What nobody has renewed in time, of what is still among `locks`, until `count_max` claims or more end
  /// with that. Each is told once.
  std::vector<machine::LockRelease> take_over(ClusterTime now, const machine::LockTable& locks,
                                              std::uint64_t count_max);
  /// Entry `index` ends them.
  void end(const std::vector<machine::LockRelease>& claims, LogIndex index);
  /// Whether an entry is under way that ends it.
  bool is_ending(std::uint64_t token) const;

  /// Forgets what has ended otherwise, once that may be half of the book.
  void tidy(const machine::LockTable& locks);
  std::uint64_t count() const { return told_.size(); }

 private:
  struct Told {
    std::string name;
    ClusterTime until;
    bool is_ending = false;
  };

  Term term_;
  LogIndex applied_;
  /// Up to here an earlier leader's entries may tell more than is known.
  LogIndex first_own_;
  /// Entries under way that renew what is not in the book: the newest for each token, and all in their order.
  std::map<std::uint64_t, LogIndex> renewed_by_;
  std::deque<std::pair<LogIndex, std::uint64_t>> renewing_;
  /// By token.
  std::map<std::uint64_t, Told> told_;
  /// When each is looked at that is not about to end: it may have been renewed by then.
  std::set<std::pair<ClusterTime, std::uint64_t>> looks_;
  std::deque<std::pair<LogIndex, std::uint64_t>> ending_;
  std::multiset<std::uint64_t> ending_tokens_;
};

}  // namespace pawl::node
