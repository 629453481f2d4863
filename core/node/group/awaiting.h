#pragma once
// Who asked something of a lock and would be told nothing new: that its turn has not come, or who it knows to
// hold it. The node that was asked keeps them for a moment instead of letting them ask again and again, and
// answers when it has applied news itself. So a change of leader costs them nothing.
//
//   client        follower                   leader
//     | await 7 ->   | --- forwarded ------->  | behind a read barrier: 7 stands in line, as of entry 40
//     |              | <-- in line, as of 40 - |
//     |              | <-- entry 41, commit -- | somebody gives the lock back
//     | <- locked    | applies 41              |
//
// All that a follower applies behind entry 40 happened after the question, so its answer is linearizable.
// A bystander applies nothing: who asks there is kept by the leader.

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/time.h"
#include "core/machine/locks/lock_table.h"
#include "core/node/group/waiting.h"

namespace pawl::node {

class Awaiting {
 public:
  struct Kept {
    Waiter waiter;
    machine::Query query;
    /// What was true after it had asked, and as of which entry.
    machine::Outcome outcome;
    LogIndex as_of;
  };

  /// Deadlines never decrease from call to call.
  void add(Instant until, machine::LockNews news, Kept kept);
  /// Those who wait for these news and to whom entries up to `applied` may be news, in the order of asking.
  std::vector<Kept> take(const machine::LockNews& news, LogIndex applied);
  /// The next of those who waited until `now`; they are taken with all who wait for the same.
  std::vector<Kept> take_due(Instant now);
  std::vector<Kept> take_all();

  Instant next_deadline() const { return waiting_.empty() ? kNever : waiting_.begin()->second.until; }
  std::uint64_t count() const { return waiting_.size(); }

 private:
  struct Place {
    Instant until;
    machine::LockNews news;
    Kept kept;
  };
  std::uint64_t next_ = 0;
  /// By the order of asking, which is that of the deadlines.
  std::map<std::uint64_t, Place> waiting_;
  std::multimap<machine::LockNews, std::uint64_t> by_news_;
};

}  // namespace pawl::node
