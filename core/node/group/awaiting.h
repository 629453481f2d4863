#pragma once
// Who asked something of a lock and would be told nothing new: that its turn has not come, or who it knows to
// hold it. A leader keeps them for a moment instead of letting them ask again and again, and answers when
// there is news.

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
  /// Deadlines never decrease from call to call.
  void add(Instant until, machine::LockNews news, WaitingQuery query) {
    by_news_.emplace(news, next_);
    waiting_.emplace_hint(waiting_.end(), next_++, Place{until, std::move(news), std::move(query)});
  }
  /// Those who wait for these news, in the order of asking.
  std::vector<WaitingQuery> take(const machine::LockNews& news) {
    std::vector<WaitingQuery> taken;
    const auto [begin, end] = by_news_.equal_range(news);
    for (auto at = begin; at != end; ++at)
      taken.push_back(std::move(waiting_.extract(at->second).mapped().query));
    by_news_.erase(begin, end);
    return taken;
  }
  /// The next of those who waited until `now`; they are taken with all who wait for the same.
  std::vector<WaitingQuery> take_due(Instant now) {
    if (next_deadline() > now) return {};
    const machine::LockNews news = waiting_.begin()->second.news;
    return take(news);
  }
  Instant next_deadline() const { return waiting_.empty() ? kNever : waiting_.begin()->second.until; }
  std::uint64_t count() const { return waiting_.size(); }

 private:
  struct Place {
    Instant until;
    machine::LockNews news;
    WaitingQuery query;
  };
  std::uint64_t next_ = 0;
  /// By the order of asking, which is that of the deadlines.
  std::map<std::uint64_t, Place> waiting_;
  std::multimap<machine::LockNews, std::uint64_t> by_news_;
};

}  // namespace pawl::node
